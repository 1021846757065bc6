"""A port that the user never chose does not keep a cluster from starting."""

import json
import socket
from pathlib import Path

import pytest
from tests.conftest import own_port

from kube32.console.errors import UserError
from kube32.sim import background, plaintext, startup
from kube32.sim.clusters import ClusterFolder, Record

FIRMWARE = "{}: Address already in use"
SIMULATOR = "--ingress {}: error while attempting to bind on address: [errno 98] address already in use"
API_SERVER = "{} is in use; choose another with --listen HOST:PORT"
KUBELET = "the kubelet of node desk cannot listen on 0.0.0.0:10250: address already in use; see --node-ip"


@pytest.fixture
def record(tmp_path, monkeypatch):
    """The record of the stopped cluster desk."""
    monkeypatch.setenv("KUBE32_HOME", str(tmp_path))
    stored = Record(1, f"127.0.0.1:{own_port()}", ingress=f"127.0.0.1:{own_port()}")
    ClusterFolder("desk").path.mkdir()
    ClusterFolder("desk").write(stored)
    return stored


@pytest.fixture
def failures(monkeypatch):
    """The errors of the next starts. The ports that they name are free again when the process has exited."""
    messages = []

    def start(*_):
        if messages:
            raise UserError(messages.pop(0))

    monkeypatch.setattr(background, "start", start)
    return messages


def start(record):
    startup.start_cluster(ClusterFolder("desk"), record, Path("config"))


@pytest.mark.parametrize(
    ("field", "listener", "message"),
    [
        ("ingress", "Ingress", FIRMWARE),
        ("ingress", "Ingress", SIMULATOR),
        ("listen", "API server", API_SERVER),
    ],
)
def test_a_port_that_is_in_use_only_during_the_start_is_replaced(
    record, failures, capsys, field, listener, message
):
    old = getattr(record, field)
    failures.append(message.format(old))
    start(record)
    new = getattr(record, field)
    assert new != old
    assert (
        f"{old} is in use by another program; the {listener} now listens on {new}" in capsys.readouterr().err
    )


def test_free_ports_are_kept(record, failures, capsys):
    plaintext.configure(record, plaintext.AUTOMATIC)
    record.plain = str(own_port())
    before = record.listen, record.ingress, record.plain
    start(record)
    assert (record.listen, record.ingress, record.plain) == before
    assert "in use" not in capsys.readouterr().err


def test_an_automatic_plaintext_port_is_replaced(record, failures, capsys):
    plaintext.configure(record, plaintext.AUTOMATIC)
    old = record.plain = str(own_port())
    with socket.create_server(("127.0.0.1", int(old))):
        start(record)
    assert record.plain != old
    said = capsys.readouterr().err
    assert f"the plaintext listener now listens on 127.0.0.1:{record.plain}" in said
    assert f"kube32-sim up desk --plain {old}" in said


def test_an_automatic_kubelet_port_is_chosen_again(record, failures):
    failures.append(KUBELET)
    start(record)
    record.options = ["--kubelet-port=10250"]
    failures.append(KUBELET)
    with pytest.raises(UserError, match="kubelet"):
        start(record)


def test_a_port_that_the_user_chose_gives_the_error(record, failures):
    record.fixed = True
    plaintext.configure(record, plaintext.AUTOMATIC)
    plaintext.configure(record, str(own_port()))
    plaintext.configure(record, plaintext.AUTOMATIC)
    for address in (record.listen, plaintext.address(record)):
        failures.append(FIRMWARE.format(address))
        with pytest.raises(UserError, match=address):
            start(record)


def test_a_stored_plaintext_port_of_an_earlier_release_counts_as_chosen(record, failures):
    folder, port = ClusterFolder("desk"), own_port()
    stored = {"nodes": 1, "listen": record.listen, "plain": str(port)}
    (folder.path / "cluster.json").write_text(json.dumps(stored))
    failures.append(FIRMWARE.format(f"127.0.0.1:{port}"))
    with pytest.raises(UserError, match=str(port)):
        start(folder.record)
