"""The drivers `cover` and `thermostat`, which operate other Devices."""

import json
import struct
from urllib.parse import urlsplit

import pytest
from tests.devices.drivers import GARDEN
from tests.devices.rig import Board
from tests.unit.hardware.rig import Running
from tests.unit.rules.rig import DEVICES, compiled, device

from kube32.contract import ABI
from kube32.contract.devices import DEFAULTS
from kube32.deploy import peer_checks
from kube32.deploy.entity_checks import missing_peers
from kube32.model.devices import driver_of
from kube32.mqtt.discovery import entities_of

OPEN, CLOSE, SET = ({"action": name} for name in ("open", "close", "set"))


class Caller(Running):
    def __init__(self, driver, peers, **config):
        self.peers = peers
        super().__init__(driver, **config)

    def host(self, name, signature):
        return self.call_peer if name == "k32_http_call" else super().host(name, signature)

    def call_peer(self, *a):
        url = urlsplit(self.read(*a[2:4]).decode())
        if (peer := self.peers.get(url.hostname)) is None:
            return ABI.errors["K32_ERR_NOENT"]
        peer.request(
            f"{self.read(*a[:2]).decode()} {url.path}{'?' * bool(url.query)}{url.query}",
            json.loads(self.read(*a[6:8]) or "null"),
        )
        assert len(peer.reply) <= a[9]
        self.write(a[8], peer.reply)
        self.write(a[10], struct.pack("<I", len(peer.reply)))
        return peer.status

    def after(self, seconds):
        for driver in (*self.peers.values(), self):
            driver.run(seconds)
        return self.events[-1]["readings"]


@pytest.fixture
def garage():
    opener = Running("switch", max_on_s=1)
    door = Caller("cover", {"opener": opener}, opener="opener", travel_s=2)
    door.apply(0)
    assert door.after(0.3) == {"state": "closed", "open": False}
    return door, opener


def test_a_cover_pulses_only_if_the_door_is_at_the_other_end(garage):
    door, opener = garage
    assert (door.send(CLOSE)["ok"], opener.is_high) == (True, False)
    assert door.send(OPEN)["readings"]["state"] == "opening"
    opener.stays_on_for(0.5)
    door.apply(1)
    assert door.after(0.5) == {"state": "opening", "open": True}
    assert (door.send(OPEN)["ok"], door.send(CLOSE)["error"], opener.is_high) == (
        True,
        "the door is moving",
        False,
    )
    assert door.after(2)["state"] == "open"
    assert (door.send(CLOSE)["readings"]["state"], opener.is_high) == ("closing", True)
    assert door.after(2.1)["state"] == "open"  # an obstacle has sent it back
    assert list(entities_of(door.request("GET /describe"))[0]) == ["cover/state", "binary_sensor/open"]


def test_a_cover_publishes_a_command_at_once(garage):
    door, _ = garage
    door.send(OPEN)
    assert door.events[-1]["readings"]["state"] == "opening"


def test_a_cover_reports_why_its_opener_has_not_pulsed(garage):
    door, opener = garage
    opener.send({"action": "block", "rule": "beam"})
    assert door.send(OPEN)["error"] == "opener: blocked by beam"
    door.peers.clear()
    assert door.send(OPEN)["error"] == "opener: the command has failed"
    assert door.after(0.2)["state"] == "closed"


def test_a_cover_does_not_move_while_its_opener_waits_for_an_interlock(garage):
    door, opener = garage
    opener.variables |= {"DEVICE_NAME": "opener", "DEVICE_GUARDS": "yard:opener.on,gate.on"}
    assert (door.send(OPEN)["readings"]["state"], opener.status, opener.is_high) == ("closed", 202, False)


def test_a_thermostat_shows_and_sets_its_devices():
    peers = {"goal": Running("number", initial=20, step=0.5), "air": Running("number", initial=18)}
    peers |= {"heater": Running("switch"), "heating": Running("switch", initial="on")}
    sources = {"target": "{goal.value}", "temperature": "{air.value}", "output": "{heater.on}"}
    room = Caller("thermostat", peers, enabled="{heating.on}", **sources)
    assert room.after(0) == {"mode": "heat", "target_c": 20, "temperature_c": 18, "activity": "idle"}
    assert list(entities_of(room.request("GET /describe"))[0]) == ["climate/mode"]
    peers["heater"].send(SET, on=True)
    del peers["air"]
    assert room.after(6) == {"mode": "heat", "target_c": 20, "temperature_c": None, "activity": "heating"}
    for wrong in ({"mode": "cool"}, {"mode": "heat", "target_c": 31}, {"target_c": "x"}):
        assert (room.send(SET | wrong)["ok"], peers["heating"].is_high) == (False, True)
    assert room.send(SET, mode="off", target_c=21.5)["readings"]["mode"] == "off"
    assert (peers["goal"].events[-1]["readings"], peers["heating"].is_high) == ({"value": 21.5}, False)


@pytest.mark.parametrize("name", ["cover", "strip", "thermostat"])
def test_an_own_driver_of_0_4_0_is_not_affected_by_a_built_in_one_of_its_name(name):
    assert driver_of({"spec": {"driver": name, "image": "wasm://own"}}) == DEFAULTS


def test_deploy_names_a_device_that_they_need_and_that_does_not_exist():
    cover = {"spec": {"driver": "cover", "config": {"opener": "openr"}}}
    room = {"spec": {"driver": "thermostat", "config": {"target": "{goal.value}", "output": "{opener.on}"}}}
    assert [problem for device in (cover, room) for _, problem in missing_peers(device, ["opener"])] == [
        "opener: unknown Device 'openr'; did you mean 'opener'?",
        "target: unknown Device 'goal'; choose from opener",
    ]


@pytest.mark.parametrize("delay_s", [0.1, 1.5])
def test_a_cover_follows_a_pulse_that_it_has_not_sent(garage, delay_s):
    door, opener = garage
    door.apply(1)
    assert door.after(3)["state"] == "open"
    opener.send(SET, on=True, for_s=0.05)
    for _ in range(round(10 * delay_s)):
        shown = door.after(0.1)["state"]
    assert shown == "closing" or delay_s < 1
    assert (door.send(CLOSE)["readings"]["state"], opener.is_high) == ("closing", False)


def test_a_change_of_mode_ends_manual_and_timed_commands():
    heater, flag = Running("switch"), Running("switch", initial="on")
    peers = {"goal": Running("number"), "heater": heater, "heating": flag}
    room = Caller("thermostat", peers, enabled="{heating.on}", target="{goal.value}", output="{heater.on}")
    for members in ({"mode": "off", "target_c": 99}, {"mode": "heat"}):
        heater.send(SET, on=True, for_s=900)
        room.send(SET | members)
        assert (heater.is_high, flag.is_high) == (False, members["mode"] == "heat")
        assert heater.request("GET /")["manual_at"] == 0
    heater.send(SET, on=True)
    flag.send(SET, on=False)
    del peers["heater"]
    room.after(6)
    peers["heater"] = heater
    assert (room.after(3)["activity"], heater.is_high) == ("off", False)


@pytest.mark.tier("slow")
def test_a_cover_pulses_and_follows_a_named_output():
    relays = Board(GARDEN["python"])
    door = Caller("cover", {"relays": relays}, opener="relays.beds", travel_s=2)
    door.apply(0)
    door.after(0.3)
    assert (door.send(OPEN)["ok"], relays.levels) == (True, "001")
    door.apply(1)
    assert (door.after(3)["state"], relays.levels) == ("open", "000")
    relays.send(SET, beds=True, for_s=0.05)
    assert (door.send(CLOSE)["readings"]["state"], relays.levels) == ("closing", "000")


@pytest.mark.parametrize(
    ("opener", "problem"),
    [
        ("relay.door", "relay has no output 'door'"),
        ("own.all", "name one"),
        ("own.door", "max-on-s of own.door"),
    ],
)
def test_deploy_checks_an_opener_that_is_a_named_output(opener, problem):
    devices = [*DEVICES, device("own", "own", **{"door.max-on-s": 0.1})]
    assert (
        problem
        in next(
            peer_checks.problems(device("garage", "cover", opener=opener), peer_checks.Peers(devices), None)
        )[1]
    )


def test_deploy_checks_a_reference_to_an_own_driver_once_that_runs():
    users = [
        device("door", "cover", opener="own.dor"),
        device("room", "thermostat", temperature="{own.temp}"),
    ]
    description = {"readings": {"temperature_c": "C"}, "actions": {}, "outputs": ["door"]}
    assert [*peer_checks.in_references_to(device("own", "own"), description, users)] == [
        "in the config of door, opener: own has no output 'dor'; did you mean 'door'?",
        "in the config of room, temperature: own has no reading 'temp'; did you mean 'temperature_c'?",
    ]


def test_deploy_checks_what_they_refer_to():
    sources = {"target": "{goal.value}", "temperature": "{air.temperature}", "output": "{heater.on}"}
    room = device("room", "thermostat", enabled="{relay.on}", **sources)
    door = device("garage", "cover", opener="gate", **{"pulse-ms": 600})
    devices = [*DEVICES, device("goal", "number", min=40, max=70)]
    rules = compiled("rules: [{while: air.temperature_c < goal, then: heater on}]", devices).rule_set
    found = [
        text
        for each in (room, door)
        for _, text in peer_checks.problems(each, peer_checks.Peers(devices), rules)
    ]
    wanted = (
        "mean 'temperature_c'",
        "add min: 40, max: 70, step: 1",
        "'if: relay'",
        "exceeds the max-on-s of gate",
    )
    assert all(part in text for part, text in zip(wanted, found, strict=True)), found
