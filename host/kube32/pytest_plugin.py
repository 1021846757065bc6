"""The pytest plugin with the fixture `project` (docs/reference/pytest.md).

pytest loads it into every test suite, so it imports the rest of Kube32 only when a case asks for that fixture.
"""

from collections.abc import Generator, Iterator
from typing import TYPE_CHECKING

import pytest

if TYPE_CHECKING:
    from kube32.pytest.case import Case
    from kube32.pytest.project import Project

ENGINES = {
    "simulator": ("simulator",),
    "firmware": ("firmware",),
    "both": ("simulator", "firmware"),
    "board": ("simulator", "board"),
}
"""Where each case runs, in this order, by the value of --kube32."""
_CASE: pytest.StashKey[Case] = pytest.StashKey()


def pytest_addoption(parser: pytest.Parser) -> None:
    add = parser.getgroup("kube32", "Kube32 projects").addoption
    add(
        "--kube32",
        choices=list(ENGINES),
        default="simulator",
        help="Where the fixture `project` runs: the simulator (default), the firmware on this computer, "
        "both with their pin histories compared, or the simulator and then the board at --kube32-port.",
    )
    add("--kube32-no-skips", action="store_true", help="Fail each case that cannot run there.")
    add(
        "--kube32-coverage",
        metavar="FILE",
        help="Write an LCOV file with the lines of C, C++ and Python that the cases execute on the simulator.",
    )
    add(
        "--kube32-port",
        default="",
        metavar="PORT",
        help="The serial port of a spare board, which is flashed.",
    )
    add(
        "--kube32-drive",
        default="",
        metavar="PINS",
        help="The GPIOs that cases may drive there, such as 8,15.",
    )
    add(
        "--kube32-from",
        metavar="IMAGE",
        help="Flash this image archive or directory instead of building one.",
    )
    add("--kube32-sha256", default="", metavar="DIGEST", help="The expected SHA-256 of that archive.")
    add("--kube32-take", action="store_true", help="Also use a board that is in use. This erases its flash.")
    add("--kube32-power-cycle", default="", metavar="COMMAND", help="A command that cuts the board's power.")
    add(
        "--kube32-wait",
        type=float,
        metavar="SECONDS",
        help="The time limit for the board to start (default 90).",
    )


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line(
        "markers",
        "kube32(**fields): settings of the fixture `project`: the fields of a test file, folder and migrates",
    )
    config.addinivalue_line(
        "markers",
        "kube32_faults(budget=, ignore=, active_low=): repeat the case with one fault at each moment",
    )
    options = vars(config.option)
    cable = ("port", "drive", "from", "sha256", "take", "power_cycle", "wait")
    given = [name.replace("_", "-") for name in cable if options[f"kube32_{name}"]]
    if options["kube32"] != "board":
        if given:
            raise pytest.UsageError(f"--kube32-{given[0]} needs --kube32=board")
    elif "port" not in given:
        raise pytest.UsageError("--kube32=board needs --kube32-port, such as --kube32-port=/dev/ttyUSB0")
    elif options.get("numprocesses"):
        raise pytest.UsageError("--kube32=board runs one case at a time: omit -n")
    if options["kube32_coverage"] is not None:
        _measure_coverage(config)


def _measure_coverage(config: pytest.Config) -> None:
    from kube32.pytest import coverage

    if "simulator" not in ENGINES[config.option.kube32]:
        raise pytest.UsageError("--kube32-coverage counts on the simulator: use --kube32=both")
    config.pluginmanager.register(coverage.Coverage(config), coverage.PLUGIN)


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    engines = ENGINES[metafunc.config.option.kube32]
    if len(engines) > 1 and "kube32_engine" in metafunc.fixturenames:
        metafunc.parametrize("kube32_engine", engines, indirect=True)


@pytest.fixture
def kube32_engine(request: pytest.FixtureRequest) -> str:
    """Where this case runs: "simulator", "firmware" or "board"."""
    return str(getattr(request, "param", request.config.option.kube32))


@pytest.fixture
def project(request: pytest.FixtureRequest, kube32_engine: str) -> Iterator[Project]:
    """The nearest Kube32 project, in a new cluster."""
    from kube32.pytest.case import Case
    from kube32.pytest.project import Project

    case = request.node.stash[_CASE] = Case(request.node, kube32_engine)
    try:
        yield Project(case)
    finally:
        del request.node.stash[_CASE]
        case.close()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Generator[None]:
    """The final checks belong to the call, so that they fail the case instead of its teardown."""
    __tracebackhide__ = True
    case = item.stash.get(_CASE, None)
    if case is None and item.get_closest_marker("kube32_faults"):
        pytest.fail("the marker kube32_faults needs the fixture `project`", pytrace=False)
    try:
        yield
    except Exception, pytest.fail.Exception:
        if case:
            case.explain_failure()
        raise
    if case:
        case.finish()
