"""docs/guide/clusters.md as it is typed at two computers, and what their network does to them."""

import json
import re
from collections.abc import Iterator

import pytest

from tests.conftest import ROOT
from tests.e2e.support.clocks import make_clocks
from tests.e2e.support.machines import Machine, two_machines
from tests.e2e.support.transcripts import comparable
from tests.support.waiting import poll

GUIDE = (ROOT / "docs" / "guide" / "clusters.md").read_text(encoding="utf-8")
TYPED = re.compile(r"^(desk|laptop)\$ (.*)\n((?:(?!desk\$|laptop\$|```).*\n)*)", re.M)
TEN_HOURS_S = 36_000


@pytest.fixture
def machines(tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[Machine, Machine]]:
    """The laptop's clock is ten hours slow."""
    folder = tmp_path_factory.mktemp("machines")
    clocks = make_clocks(folder, "laptop")
    clocks.set(wall_ahead_s=-TEN_HOURS_S)
    with two_machines(folder) as (desk, laptop):
        laptop.variables = {"LD_PRELOAD": str(clocks.library), "KUBE32_TEST_CLOCKS": str(clocks.file)}
        yield desk, laptop


def type_the_guide(machines: tuple[Machine, Machine]) -> None:
    by_name = {machine.name: machine for machine in machines}
    invitation = ""
    typed = TYPED.findall(GUIDE)
    assert len(typed) > 8
    for name, command, shown in typed:
        machine = by_name[name]
        if command.startswith("kube32-sim join"):
            assert invitation.startswith(command.partition("--token")[0])
            command = invitation
        if command.startswith("curl"):  # the first requests may come before the routes
            command += " --retry 20 --retry-all-errors --retry-delay 1 --fail --silent"
        printed = machine.types(command).replace(str(machine.home), "/home/you")
        if found := re.search(r"another computer: (.*)", printed):
            invitation = found[1]
        assert comparable(printed.splitlines()) == comparable(shown.splitlines()), (
            f"{name}$ {command}\n{printed}"
        )


def test_the_guide_as_it_is(machines: tuple[Machine, Machine]) -> None:
    type_the_guide(machines)
    count = json.loads(machines[0].types("curl --silent http://192.168.1.7:30080/"))["count"]
    assert count == 4, "it went on counting"


def test_a_stranger_in_the_control_planes_place_is_told_nothing(machines: tuple[Machine, Machine]) -> None:
    desk, laptop = machines
    desk.types("kube32-sim up desk --network")
    command = re.search(r"another computer: (.*)", desk.types("kube32-sim invite desk"))
    assert command
    other = re.sub(r"--token \w{8}", "--token 00000000", command[1])
    said = laptop.types(f"{other} --name second", code=2)
    assert "is not the control plane that issued the token" in said
    for address, words in {
        "192.168.1.5:7000": "was it started with --network?",
        "192.168.1.99": "are both computers on one network?",
        "nobody.invalid": "cannot resolve this name",
    }.items():
        wrong = command[1].replace("https://192.168.1.5:6443", address)
        assert words in laptop.types(f"{wrong} --name second", code=2), address
    assert "second" not in laptop.types("kube32-sim ls")


def test_a_node_that_cannot_be_reached_says_so_on_both_sides(machines: tuple[Machine, Machine]) -> None:
    desk, laptop = machines
    desk.types("kube32-sim up desk --network")
    command = re.search(r"another computer: (.*)", desk.types("kube32-sim invite"))
    assert command
    laptop.types(f"{command[1]} --name far -- --node-ip 192.168.1.99")
    words = "cannot reach the kubelet"
    poll("the Node says it", lambda: words in desk.types("kubectl describe node far"))
    poll("its own log does", lambda: words in laptop.types("kube32-sim logs far"))
    assert "kube32-cli node remove far" in laptop.types("kube32-sim rm far")
    desk.types("kubectl delete node far")


def test_both_go_on_when_their_addresses_change(machines: tuple[Machine, Machine]) -> None:
    desk, laptop = machines
    type_the_guide(machines)

    def address(node: str) -> str:
        return desk.types(f"kubectl get node {node} -o jsonpath='{{.status.addresses[0].address}}'")

    laptop.moves_to("192.168.1.8")
    poll("the Node has the new address", lambda: address("laptop") == "192.168.1.8")
    desk.moves_to("192.168.1.6")
    poll(
        "the laptop has found it",
        lambda: "is now at https://192.168.1.6:6443" in laptop.types("kube32-sim logs"),
    )
    poll("the desk's Node too", lambda: address("desk") == "192.168.1.6")
    assert "https://192.168.1.6:6443" in desk.types("kube32-sim invite")
    laptop.types("curl --retry 20 --retry-all-errors --retry-delay 1 --fail http://192.168.1.6:30080/")
