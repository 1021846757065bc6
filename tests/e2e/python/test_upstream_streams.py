"""MicroPython's tests of files, sockets, `select` and TLS, in pods."""

import pytest

from kube32.contract import paths
from tests.e2e.python.desk import NODES, started
from tests.e2e.python.upstream_streams import cases
from tests.e2e.python.upstream_streams.adapting import adapted
from tests.e2e.python.upstream_streams.instances import in_pod, on_cpython, output_of
from tests.e2e.python.upstream_streams.sites import serving

pytestmark = pytest.mark.tier("nightly")
# Its stored output has the headers of a public site.
COMPARED_WITH_CPYTHON = "net_inet/asyncio_tcp_read_headers"
# The order of its two tasks depends on how soon the connection is made.
UNORDERED = "net_hosted/asyncio_loopback"


@pytest.fixture(scope="module")
def desk(tmp_path_factory, sites):
    """It trusts the servers that replace the public ones."""
    folder = tmp_path_factory.mktemp("desk")
    (folder / "root.pem").write_text(sites.root)
    with started(folder, folder / "root.pem", ("--hardware", "devkit")) as cluster:
        yield cluster


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    with serving(tmp_path_factory.mktemp("sites")) as running:
        yield running


def run(case, program, root, folder, pod=None):
    """The output of the case's instance, which is in a pod if `pod` has a cluster and a node."""
    starts = [
        in_pod(*pod, folder / "case", program, role)
        if pod and role == case.instance
        else on_cpython(folder / f"cpython-{role}", root, program, role)
        for role in ([None] if case.instance is None else [0, 1])
    ]
    return output_of(starts, case.instance or 0)


def expected(case, program, root, folder):
    output = case.stored_output
    if output is None or case.test == COMPARED_WITH_CPYTHON:
        lines = run(case, program, root, folder)
        assert "Traceback (most recent call last):" not in lines, lines
        return lines
    for old, new in program.new_ports.items():
        output = output.replace(f":{old}", f":{new}")
    return output.splitlines()


def text_of(case, lines):
    """Without line ends, because a pod's log splits long lines."""
    return "".join(sorted(lines) if case.test == UNORDERED else lines)


@pytest.mark.parametrize("node", NODES)
@pytest.mark.parametrize("folder", ["extmod", "io", "multi_net", "net_hosted", "net_inet"])
def test_each_case_agrees_or_differs_as_stated(desk, sites, tmp_path, folder, node):
    stated = {name: text for group in cases.DIFFERING.values() for name, text in group.items()}
    surprises = {}
    for number, case in enumerate(each for each in cases.applying() if each.test.startswith(f"{folder}/")):
        program = adapted(case, sites)
        wanted = text_of(case, expected(case, program, sites.root, tmp_path / f"reference-{number}"))
        found = text_of(case, run(case, program, sites.root, tmp_path / f"run-{number}", (desk, node)))
        agrees_here = node == "firmware" and str(case) in cases.AGREEING_ON_K32NODE
        if str(case) in stated and not agrees_here:
            is_as_stated = found != wanted and stated[str(case)] in found
        else:
            is_as_stated = found == wanted
        if not is_as_stated:
            surprises[str(case)] = found, wanted
    assert not surprises, "\n".join(map(str, surprises.items()))


def test_the_manual_has_the_counts():
    applying = set(map(str, cases.applying()))
    differing = {name for group in cases.DIFFERING.values() for name in group}
    assert differing <= applying
    page = (paths.ROOT / "docs/internals/python.md").read_text()
    assert f"{len(cases.candidates())} cases" in page
    assert f"{len(applying - differing)} of the {len(applying)} that apply agree" in page
