"""A node's machines on real QEMU: their guests count on whatever happens to the daemon."""

import asyncio
import json
import os
import signal
import socket
from pathlib import Path

import aiohttp
import pytest

from kairon.runtime.errors import NotOffered
from kairon.runtime.qemu import host, probe
from tests.kairon.conftest import Pair
from tests.kairon.daemons import answers, connects, outside_server, shell
from tests.kairon.transfers import commit, send
from tests.patience import PATIENCE_S
from tests.support.waiting import poll


def test_a_guest_counts_on_while_its_daemon_is_killed_and_started_again(pair: Pair) -> None:
    identity = pair.run()
    before = answers(pair.source.address, pair.port)
    pair.source.kill()
    poll("it counts on alone", lambda: answers(pair.source.address, pair.port)[1] > before[1])
    alone = answers(pair.source.address, pair.port)
    pair.source.start()
    assert pair.source.ask("GET", f"/vms/{identity}")["status"] == "running"
    poll("it counts on", lambda: answers(pair.source.address, pair.port)[1] > alone[1])
    assert before[0] < alone[0] < answers(pair.source.address, pair.port)[0]
    said = pair.source.ask(
        "POST", f"/vms/{identity}/qga/exec", {"path": "/bin/sh", "args": ["-c", "echo $((6*7)); exit 3"]}
    )
    assert said == {"exit_code": 3, "stdout": "42\n", "stderr": ""}
    assert b"\n42" in asyncio.run(
        typed(f"http://127.0.0.1:{pair.source.port}/v1/vms/{identity}/serial", pair.source.headers)
    )


async def typed(url: str, headers: dict[str, str]) -> bytes:
    """What the serial console says to a person who types a command."""
    said = b""
    async with (
        aiohttp.ClientSession(headers=headers) as http,
        http.ws_connect(url) as console,
        asyncio.timeout(PATIENCE_S),
    ):
        await console.send_bytes(b"echo $((6*7))\n")
        while b"\n42" not in said:
            said += await console.receive_bytes()
    return said


def test_a_guest_that_is_stopped_shuts_down_and_goes_on_from_its_disk(pair: Pair) -> None:
    identity = pair.run()
    kept = answers(pair.source.address, pair.port)[2]
    stopped = pair.source.ask("POST", f"/vms/{identity}/stop")
    assert (stopped["status"], stopped["error"]) == ("stopped", None)
    pair.source.ask("POST", f"/vms/{identity}/start")
    assert answers(pair.source.address, pair.port)[2] >= kept


def test_a_machine_whose_qemu_is_killed_says_so_and_starts_again(pair: Pair) -> None:
    identity = pair.run()
    os.kill(pair.source.ask("GET", f"/vms/{identity}")["pid"], signal.SIGKILL)
    poll("the end is seen", lambda: pair.source.ask("GET", f"/vms/{identity}")["status"] != "running")
    assert "killed by SIGKILL" in pair.source.machine()["error"]
    assert pair.source.ask("POST", f"/vms/{identity}/start")["status"] == "running"


def test_the_accelerator_probe_runs_a_guest_and_detects_missing_cpu_features(kernel):
    assert probe.failure(host.PROGRAM, "tcg", "qemu64") == ""
    failure = probe.failure(host.PROGRAM, "tcg", "qemu64,+avx512f,+avx512bw")
    assert "support requested features" in failure and failure.endswith("needs avx512f, avx512bw")


def test_the_probe_names_a_cpu_feature_that_contains_a_dot(tmp_path):
    warning = "host doesn't support requested feature: CPUID.01H:ECX.sse4.1 [bit 19]"
    (program := tmp_path / "qemu").write_text(f'#!/bin/sh\necho "{warning}" >&2; exit 1\n')
    program.chmod(0o755)
    assert probe.failure(str(program), "kvm", "Nehalem").endswith("Nehalem needs sse4.1")


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGABRT])
def test_the_signal_that_ends_qemu_is_named_and_warnings_are_not(pair, number):
    record = pair.source.ask("POST", "/vms", pair.body(volumes=[]), 201)
    with Path(record["workspace"], "qemu.log").open("a") as log:
        log.write("qemu-system-x86_64: warning: TSC frequency mismatch\n")
    os.kill(record["pid"], number)
    error = poll("the failure", lambda: pair.source.machine()["error"])
    assert f"signal {number:d}" in error and "TSC" not in error


def test_a_halted_machine_boots_with_the_accelerator_that_its_node_has_now(pair):
    identity = pair.source.ask("POST", "/vms", pair.body(volumes=[]), 201)["id"]
    pair.source.ask("POST", f"/vms/{identity}/stop?timeout_seconds=0")
    pair.source.stop()
    file = pair.source.root / "vms" / identity / "vm.json"
    record = json.loads(file.read_text())
    emulated = record["hardware"]
    record["hardware"] = {**emulated, "accelerator": "kvm", "cpu_model": "Nehalem", "odd_kib": 0}
    file.write_text(json.dumps(record))
    assert pair.source.start().ask("POST", f"/vms/{identity}/start")["hardware"] == emulated | {
        "cpu_model": "Nehalem"
    }


@pytest.mark.tier("nightly")
def test_a_guest_has_the_features_of_its_cpu_model_on_every_cpu(pair):
    def flags(identity, count):
        script = "for f in /sys/devices/system/cpu/cpu*/online; do echo 1 >$f; done; cat /proc/cpuinfo"
        said = pair.source.ask(
            "POST", f"/vms/{identity}/qga/exec", {"path": "/bin/sh", "args": ["-c", script]}
        )
        found = [set(line.split()) for line in said["stdout"].splitlines() if line.startswith("flags")]
        return set.intersection(*found) if len(found) == count else None

    identity = pair.run()
    default = flags(identity, 1)
    assert {"cx16", "lahf_lm", "popcnt", "sse4_1", "sse4_2", "ssse3"} <= default and "avx2" not in default
    pair.source.ask("POST", f"/vms/{identity}/stop?timeout_seconds=0")
    pair.source.ask("DELETE", f"/vms/{identity}", expected=204)

    identity = pair.source.ask("POST", "/vms", pair.body(cpu_model="x86-64-v3", max_vcpus=2), 201)["id"]
    answers(pair.source.address, pair.port)
    pair.source.ask("POST", f"/vms/{identity}/hotplug/cpu", {"add_vcpus": 1})
    poll("both CPUs are online", lambda: flags(identity, 2))
    assert {"abm", "avx", "avx2", "bmi1", "bmi2", "f16c", "fma", "movbe", "xsave"} <= flags(identity, 2)


@pytest.mark.parametrize("model", ["x86-64-v4", "max", "qemu64,+avx"])
def test_a_cpu_model_that_the_node_lacks_is_refused(pair, model):
    offered = pair.source.ask("GET", "/runtime/capabilities")["cpuModels"]
    assert {"x86-64-v2", "qemu64", "Nehalem"} <= set(offered) and model not in offered
    refusal = pair.source.ask("POST", "/vms", pair.body(volumes=[], cpu_model=model), NotOffered.status)
    assert f"does not support CPU model {model}" in json.dumps(refusal)


@pytest.mark.parametrize("paused", [False, True])
def test_deleting_a_machine_keeps_the_unsynced_writes_to_its_volume(pair, paused):
    identity = pair.run()
    write = {"path": "/bin/sh", "args": ["-c", "echo precious-$((6*7)) >/data/f"]}
    pair.source.ask("POST", f"/vms/{identity}/qga/exec", write)
    if paused:
        pair.source.ask("POST", f"/vms/{identity}/pause")
    pair.source.ask("DELETE", f"/vms/{identity}", expected=204)
    assert (pair.folder / "data.qcow2").read_bytes().count(b"precious-42") > 0


def test_a_guest_opens_no_connection_while_its_link_is_down(pair):
    vm = f"/vms/{pair.run()}"
    with outside_server() as server:
        script = f"ip link set eth0 up; {connects(*server.getsockname())}"
        assert shell(pair.source, script) == "open\n"
        pair.source.ask("POST", f"{vm}/network/link", {"down": True})
        assert shell(pair.source, script) == "closed\n"
        pair.source.ask("POST", f"{vm}/restore-snapshot", {"tag": "booted"})
        assert shell(pair.source, script) == "closed\n"
        assert send(pair, pair.source.machine()["id"])["phase"] == "completed"
        commit(pair)
        assert shell(pair.target, script) == "closed\n"
        pair.target.ask("POST", f"/vms/{pair.target.machine()['id']}/network/link", {"down": False})
        poll("the link is up", lambda: shell(pair.target, script) == "open\n")


def test_a_guest_reaches_other_hosts_but_not_its_nodes_loopback(pair):
    pair.run()
    # With these, the guest sends to its gateway what is addressed to 127.0.0.1.
    reroute = "ip address del 127.0.0.1/8 dev lo; echo 1 >/proc/sys/net/ipv4/conf/eth0/route_localnet"
    with outside_server() as outside, socket.create_server(("127.0.0.1", 0)) as local:
        port = local.getsockname()[1]
        scripts = [connects(*outside.getsockname()), connects("10.0.2.2", port), connects("127.0.0.1", port)]
        assert shell(pair.source, "; ".join([reroute, *scripts])).split() == ["open", "closed", "closed"]
    assert "lease of 10.0.2.15" in shell(pair.source, "udhcpc -i eth0 -fqn -s /bin/true 2>&1")
