"""The options --jumper and --quick, and the Modules that a Device's scenario adds."""

import pytest

from kube32.conformance import _quick, suite
from kube32.conformance.errors import CannotRun
from kube32.conformance.scenario import all_scenarios
from kube32.conformance.scenarios import _jumper
from tests.conftest import SimCluster


@pytest.fixture(scope="module")
def boards(tmp_path_factory):
    cluster = SimCluster(tmp_path_factory.mktemp("jumper"))
    try:
        cluster.control_plane("control", "--hardware", "devkit", "--ingress", "127.0.0.1:0")
        cluster.board("board", "--hardware", "devkit")
        yield cluster
    finally:
        cluster.close()


async def run(cluster, **options):
    results = []
    await suite.run(suite.Options(cluster.kubeconfig, strict=True, **options), results)
    return {one.name.partition("/")[2]: " ".join(one.problems) or one.skipped for one in results}


async def test_the_firmware_matches_the_simulator_and_only_the_named_pins_are_claimed(boards, monkeypatch):
    claimed, delete = set(), _jumper._Wired.delete

    async def note_pins(board, name):
        claimed.update(
            (board.node, pin["pin"]) for pin in (await board.remote.state())["pins"] if pin["owners"]
        )
        await delete(board, name)

    monkeypatch.setattr(_jumper._Wired, "delete", note_pins)
    results = await run(boards, node="board", only=["jumper"], jumper="7,5,15")
    assert results == dict.fromkeys(("pins", "edges", "uart", "spi"), "")
    assert claimed == {("board", 5), ("board", 7), ("board", 15)}


@pytest.mark.tier("nightly")
async def test_a_missing_wire_is_named_and_spi_needs_a_clock(boards, monkeypatch):
    async def no_wire(*_):
        pass

    monkeypatch.setattr(_jumper._Wired, "simulate", no_wire)
    results = await run(boards, node="board", only=["jumper"], jumper="4,5")
    assert "needs a third pin" in results.pop("spi")
    assert ["check the jumper" in problem for problem in results.values()] == [True] * 3


@pytest.mark.parametrize(
    ("node", "pins", "error"),
    [
        ("board", None, "need --jumper"),
        ("board", "", "OUT,IN"),
        ("board", "4", "OUT,IN"),
        ("board", "4,5,4", "must differ"),
        ("board", "4,19", "does not offer GPIO 19"),
        ("", "4,5", "needs --node, with one of control, board"),
    ],
)
async def test_no_pin_or_board_is_guessed(boards, node, pins, error):
    with pytest.raises(CannotRun, match=error):
        await run(boards, node=node, only=["jumper"], jumper=pins)


@pytest.mark.tier("nightly")
async def test_the_module_of_a_built_in_driver_is_removed(boards):
    assert await run(boards, only=["cross-site-commands"]) == {"cross-site-commands": ""}
    assert boards.http("GET", "/apis/kube32.io/v1/modules/driver-chip-temp")[0] == 404


def test_quick_selects_existing_scenarios_and_more_with_their_options():
    assert {one.name for one in suite.matching(suite.Options(quick=True))} == set(_quick.ALWAYS)
    for pattern in _quick.WITH_THEIR_OPTION:
        assert any(one.matches(pattern) for one in all_scenarios()), pattern
    assert _jumper.uart in suite.matching(suite.Options(quick=True, jumper="4,5"))
