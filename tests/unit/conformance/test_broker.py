"""The ports of the conformance suite's MQTT broker."""

import socket

from kube32.conformance.broker import HOST, Broker

FIRST_EPHEMERAL_PORT = 32768  # Linux's default; other systems start higher


def test_brokers_that_have_not_started_have_distinct_ports_below_the_ephemeral_range(tmp_path):
    brokers = [Broker(tmp_path / str(number)) for number in range(20)]
    ports = {port for broker in brokers for port in (broker.port, broker.tls_port)}
    assert len(ports) == 40
    assert max(ports) < FIRST_EPHEMERAL_PORT


def test_a_port_in_use_is_skipped(tmp_path, monkeypatch):
    free = Broker(tmp_path / "first")
    with socket.create_server((HOST, 0)) as taken:
        candidates = [taken.getsockname()[1], free.port, free.tls_port]
        monkeypatch.setattr("kube32.conformance.broker._candidates", iter(candidates))
        broker = Broker(tmp_path / "second")
    assert [broker.port, broker.tls_port] == candidates[1:]
