"""Tap addresses and MachineNetworkPolicies, from the API to the runtime's request."""

import asyncio
import io
import json

import pycdlib
import pytest
from tests.unit.controllers.peers import eventually
from tests.unit.kairon.permissions import may
from tests.unit.kairon.world import MemoryRuntime

from kairon.controller.cilium import translate
from kairon.ctl.cluster import Cluster
from kairon.ctl.install import _DEFINITION, install
from kairon.kinds.tables import MACHINE, NETWORK_POLICY, definitions
from kairon.runtime import records, seed
from kairon.runtime.network import dhcp
from kairon.runtime.network.uplink import Uplink
from kairon.runtime.request import Policy, VmRequest
from kube32.client.api import ApiError

pytestmark = pytest.mark.tier("medium")


TAP = {"mode": "tap"}
ADDRESSING = Uplink.parse("eth0", "192.0.2.0/24", ["192.0.2.53"]).addressing("192.0.2.7")


class TapRuntime(MemoryRuntime):
    async def capabilities(self):
        return await super().capabilities() | {
            "tapNetwork": "192.0.2.0/30",
            "sandbox": {},
        }  # one guest address

    async def templates(self):
        return []

    async def post(self, record, path, body=None):
        answer = await super().post(record, path, body)
        if path == "network/policy":
            answer["request"]["network"]["tap"]["policies"] = [
                Policy(**p).model_dump() for p in body["policies"]
            ]
        return answer


@pytest.fixture
async def tapped(world):
    world.runtimes["a"] = TapRuntime()
    await world.control()
    await world.node("a")
    return world


async def reports(world, name, text):
    await world.until(lambda: text in world.seen(name).get("status", {}).get("message", ""))


async def apply(world, **spec):
    body = {
        "apiVersion": MACHINE.api_version,
        "kind": NETWORK_POLICY.kind,
        "metadata": {"name": "p"},
        "spec": spec,
    }
    await world.client.create(NETWORK_POLICY, body, "default")


async def policy_status(world, **expected):
    async with asyncio.timeout(1000):
        while True:
            status = (await world.client.get(NETWORK_POLICY, "p", "default")).get("status", {})
            if expected.items() <= status.items():
                return status
            await asyncio.sleep(1)


def tap_of(world, name, node="a"):
    return world.runtimes[node].vms[f"kairon-default-{name}"]["request"]["network"]["tap"]


async def test_an_address_belongs_to_one_machine_until_that_is_deleted(tapped):
    await tapped.node("plain", cpu="64")
    await tapped.machine("first", network=TAP)
    await tapped.reach("first", "Running")
    migration = await tapped.migrate("first", strategy="cold", discard=True)
    await reports(tapped, migration, "did not have the machine's tap network")
    tapped.runtimes["b"] = TapRuntime()
    await tapped.node("b")
    await tapped.reach("move-first", "Succeeded")
    assert tap_of(tapped, "first", "b")["address"] == "192.0.2.2"
    await tapped.stop("first")
    await tapped.reach("first", "Stopped")
    await tapped.machine("second", network=TAP)
    await reports(tapped, "second", "192.0.2.0/30 has no free address")
    await tapped.client.delete(MACHINE, "first", "default")
    assert (await tapped.reach("second", "Running"))["status"]["network"]["guestIP"] == "192.0.2.2"


async def test_a_policy_applies_from_boot_and_follows_labels_edits_and_deletion(tapped):
    await apply(tapped, selector={"app": "web"}, policy={"allowCidrs": ["10.1.2.3/8"]})
    await tapped.machine("web", labels={"app": "web"}, network=TAP)
    await policy_status(tapped, phase="Applied", effectiveSynced=True, observedMachines=1)
    tap = tap_of(tapped, "web")
    assert (
        tap["policies"][0]["allow_cidrs"] == ["10.0.0.0/8"]
        and not tapped.runtimes["a"].calls["network/policy"]
    )
    for app, count in (("other", 0), ("web", 1)):
        await tapped.client.patch(MACHINE, "web", {"metadata": {"labels": {"app": app}}}, "default")
        await eventually(lambda count=count: len(tap["policies"]) == count)
    await tapped.client.patch(
        NETWORK_POLICY, "p", {"spec": {"policy": {"allowPorts": ["tcp/70000"]}}}, "default"
    )
    assert "tcp/70000" in (await policy_status(tapped, phase="Error", observedMachines=1))["message"]
    assert tap["policies"][0]["deny_cidrs"] == ["0.0.0.0/0"]
    await tapped.client.delete(NETWORK_POLICY, "p", "default")
    await eventually(lambda: not tap["policies"])


async def test_a_policy_reports_where_it_is_not_enforced(tapped):
    await tapped.machine("web", network=TAP)
    await tapped.reach("web", "Running")
    await tapped.agents.pop("a").stop()
    await apply(tapped, selector={}, policy={}, cilium={"sync": True})
    status = await policy_status(tapped, phase="Pending", effectiveSynced=False)
    assert status["message"].endswith(": web") and "--cilium-policy-sync" in status["ciliumSyncMessage"]


async def test_a_selected_machine_in_user_mode_loses_its_link_and_a_new_one_does_not_start(tapped):
    vms = tapped.runtimes["a"].vms
    await tapped.machine("old", labels={"app": "web"})
    await tapped.reach("old", "Running")
    await apply(tapped, selector={"app": "web"}, policy={})
    assert (await policy_status(tapped, phase="Error"))["message"].endswith("links are down: old")
    assert vms["kairon-default-old"]["link_down"]
    await tapped.machine("new", labels={"app": "web"})
    assert "MachineNetworkPolicy p" in (await tapped.reach("new", "Error"))["status"]["message"]
    assert not tapped.on("new")
    for name in ("old", "new"):
        await tapped.client.patch(MACHINE, name, {"metadata": {"labels": {"app": None}}}, "default")
    await tapped.reach("new", "Running")
    await policy_status(tapped, phase="Applied")
    assert not vms["kairon-default-old"]["link_down"]


@pytest.mark.parametrize(
    ("policy", "sandbox", "phase", "policy_phase"),
    [
        ({"auditMode": True}, None, "Running", "Error"),
        ({}, {}, "Running", "Applied"),
        ({}, {"egress": True}, "Error", "Applied"),
    ],
)
async def test_a_policy_stops_only_what_it_would_filter(tapped, policy, sandbox, phase, policy_phase):
    await apply(tapped, selector={}, policy=policy)
    await tapped.machine("m", sandbox=sandbox, runtime={"kernel": "disk.img"})
    await tapped.reach("m", phase)
    await asyncio.sleep(5)
    await policy_status(tapped, phase=policy_phase)
    assert not tapped.runtimes["a"].calls["network/link"]


async def test_a_machine_that_was_stored_with_a_former_field_still_starts(world):
    crd = next(one for one in definitions() if one["spec"]["names"]["kind"] == "Machine")
    spec = crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"]
    spec["properties"]["network"]["properties"]["dataplaneRequired"] = {"type": "boolean", "default": False}
    await world.client.apply(_DEFINITION, crd, manager="kaironctl")
    stored = await world.machine("web", network=TAP | {"dataplaneRequired": True})
    assert stored["spec"]["network"]["dataplaneRequired"]
    await install(Cluster(world.client, "default"))
    world.runtimes["a"] = TapRuntime()
    await world.control()
    await world.node("a")
    await world.reach("web", "Running")


async def test_the_schema_rejects_malformed_and_unsupported_rules(world):
    for field, value in {
        "allowCidrs": ["10.0.0.0/8 accept"],
        "denyCidrs": ["::/0"],
        "allowPorts": ["http/80"],
        "allowFqdns": ["example.com"],
        "sampleRate": 1,
    }.items():
        with pytest.raises(ApiError, match=field):
            await apply(world, selector={}, policy={field: value})


async def test_unsupported_network_fields_are_refused(tapped):
    cases = {
        "podUID is not supported": {**TAP, "podUID": "1"},
        "macvtapMode is not supported": {**TAP, "macvtapMode": "vepa"},
        "dataplaneMode ebpf is not supported": {**TAP, "dataplaneMode": "ebpf"},
        "no effect when spec.network.mode is user: spec.network.staticNetwork": {"staticNetwork": True},
        "forwards requires spec.network.mode to be user": {
            **TAP,
            "forwards": [{"hostPort": 1, "guestPort": 1}],
        },
    }
    for number, (cause, network) in enumerate(cases.items()):
        await tapped.machine(f"m{number}", network=network)
        await reports(tapped, f"m{number}", cause)
        assert not tapped.runtimes["a"].vms
        await tapped.client.delete(MACHINE, f"m{number}", "default")
    supported = {"staticNetwork": True, "dataplaneMode": "legacy"}
    await tapped.machine("static", network=TAP | supported)
    await tapped.reach("static", "Running")
    assert tap_of(tapped, "static")["static"]


async def test_a_machine_that_has_run_with_ineffective_fields_starts_with_a_warning(tapped):
    async def warnings():
        return [e for e in (await tapped.client.list("Event")).items if e["reason"] == "FieldsIgnored"]

    network = {"staticNetwork": True, "dataplaneMode": "ebpf", "podUID": "1", "macvtapMode": "vepa"}
    await tapped.machine("old", network=network, powerState="Stopped")
    await tapped.client.patch(
        MACHINE, "old", {"status": {"cpuModel": "qemu64"}}, "default", subresource="status"
    )
    await tapped.change("old", powerState="Running")
    assert not (await tapped.reach("old", "Running"))["status"]["message"]
    event = (await eventually(warnings))[0]
    assert event["type"] == "Warning" and all(field in event["message"] for field in network)


def test_the_seed_disk_has_the_static_address(tmp_path):
    network = {**TAP, "tap": {"address": "192.0.2.7", "static": True}}
    machine = records.new(VmRequest(name="m", kernel="k", network=network), "qemu")
    machine.addressing = ADDRESSING
    seed.write(tmp_path / "seed.iso", machine)
    disk, content = pycdlib.PyCdlib(), io.BytesIO()
    disk.open_fp(io.BytesIO((tmp_path / "seed.iso").read_bytes()))
    disk.get_file_from_iso_fp(content, rr_path="/network-config")
    card = json.loads(content.getvalue())["ethernets"]["eth0"]
    assert (card["addresses"], card["routes"][0]["via"]) == (["192.0.2.7/24"], "192.0.2.1")
    disk.get_file_from_iso_fp(content := io.BytesIO(), rr_path="/user-data")
    assert "boot" in json.loads(content.getvalue().partition(b"\n")[2])["updates"]["network"]["when"]


def test_dhcp_confirms_only_the_own_address_and_tolerates_truncation():
    request = b"\1\1\6".ljust(236, b"\0") + bytes([99, 130, 83, 99, 0, 53, 1, 3, 50, 4, 192, 0, 2, 7])
    ack = dhcp.reply(request, ADDRESSING)
    assert (ack[16:20], ack[242]) == (request[-4:], 5) and bytes([6, 4, 192, 0, 2, 53]) in ack
    for other in (request[:-1] + b"\x08", *(request[:size] for size in range(len(request)))):
        assert dhcp.reply(other, ADDRESSING)[242:243] in (b"", b"\6")


@pytest.mark.parametrize(
    "options",
    [
        ("", "10.0.0.0/24", []),
        ("a\nb", "10.0.0.0/24", []),
        ("e", "10.0.0.0/31", []),
        ("e", "::/64", []),
        ("", "", ["10.0.0.1"]),
    ],
)
def test_invalid_runtime_options_are_named(options):
    with pytest.raises(ValueError, match="--tap-network"):
        Uplink.parse(*options)


NET = ["10.0.0.0/8"]
TRANSLATIONS = [
    ({}, {"egress": [{}]}),
    ({"auditMode": True}, {}),
    ({"defaultAllow": True, "allowCidrs": NET}, {"egress": [{"toCIDR": NET}]}),
    (
        {"defaultAllow": True, "denyCidrs": NET},
        {"enableDefaultDeny": {"egress": False}, "egressDeny": [{"toCIDR": NET}]},
    ),
    (
        {"allowCidrs": NET, "allowPorts": ["udp/5-9"]},
        {
            "egress": [
                {"toCIDR": NET, "toPorts": [{"ports": [{"protocol": "UDP", "port": "5", "endPort": 9}]}]}
            ]
        },
    ),
    (
        {"allowIcmp": True},
        {"egress": [{"toEntities": ["all"], "icmps": [{"fields": [{"family": "IPv4", "type": 8}]}]}]},
    ),
]


@pytest.mark.parametrize(("policy", "expected"), TRANSLATIONS)
def test_translation_for_cilium(policy, expected):
    spec = translate({"metadata": {"name": "p"}, "spec": {"selector": {"a": "b"}, "policy": policy}})
    assert spec == (expected and {"endpointSelector": {"matchLabels": {"a": "b"}}, **expected})


async def test_access_to_cilium_is_opt_in(world):
    request = ("system:serviceaccount:kairon-system:kairon", "create", "ciliumnetworkpolicies", "cilium.io")
    assert not await may(world, *request)
    await install(Cluster(world.client, "default"), cilium=True)
    assert await may(world, *request)
