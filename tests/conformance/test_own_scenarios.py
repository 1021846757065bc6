"""kube32-cli conformance --scenarios: the guide's example, the public helpers, and mistakes in scenario files."""

import re
import shutil
import textwrap

import pytest

from kube32.conformance import helpers, own
from kube32.conformance.errors import CannotRun
from kube32.python import runtime
from tests.conftest import ROOT, SimCluster
from tests.support import frames
from tests.support.manual import MANUAL, guide

EXAMPLE = MANUAL / "examples/conformance"
GUIDE = guide("conformance.md").rpartition("\n## Your own scenarios\n")[2]
IMPORTS = "from kube32.conformance.helpers import *\n"
VALID = IMPORTS + "@scenario()\nasync def one(s): pass\n"


@pytest.fixture(scope="module")
def tested(tmp_path_factory):
    cluster = SimCluster(tmp_path_factory.mktemp("tested"), control_plane_kind="firmware")
    try:
        cluster.control_plane()
        cluster.worker("laptop")
        yield cluster
    finally:
        cluster.close()


def write(folder, **files):
    for name, content in files.items():
        (folder / f"{name}.py").write_bytes(content if isinstance(content, bytes) else content.encode())
    return folder


def test_the_example_migrates_its_module_and_leaves_nothing_behind(tested):
    output = tested.cli("conformance", "--strict", "--scenarios", str(EXAMPLE))
    assert "[1/1] counter/keeps-its-count ... ok" in output and "2 comparisons: 1 matching" in output
    assert tested.kubectl("get", "modules,pods,checkpoints", "-A", "-o", "name") == ""


def test_a_scenario_deploys_a_project_with_a_python_device(tested, tmp_path):
    runtime.runtime()  # so that no command has to build it within its time limit
    (project := tmp_path / "tank").mkdir()
    (project / "devices.yaml").write_text("devices: {tank: {driver: sonar.py}}")
    write(project, sonar="from kube32 import driver\ndriver.readings(cm='cm')(lambda: {'cm': 70})")
    source = f"""\
        @scenario()
        async def reads(s):
            await deploy(s, {str(project)!r})
            report = await s.until("a reading", lambda: request(s, "tank-driver"), lambda r: r.code == 200)
            s.expect("readings", report.body["readings"], dict(cm=70))
    """
    write(tmp_path, mine=IMPORTS + textwrap.dedent(source))
    assert "mine/reads ... ok" in tested.cli("conformance", "--strict", "--scenarios", str(tmp_path))
    assert tested.kubectl("get", "modules,pods,devices", "-A", "-o", "name") == ""


def test_the_guide_shows_the_example_and_every_helper():
    assert (EXAMPLE / "counter.py").read_text(encoding="utf-8").partition("\n\n")[2] in GUIDE
    assert [name for name in helpers.__all__ if not re.search(rf"`@?{name}\b", GUIDE)] == []
    assert [name for name in re.findall(r"`s\.(\w+)\(", GUIDE) if not hasattr(helpers.Session, name)] == []


def test_failures_name_their_line_and_the_other_scenarios_still_run(tested, tmp_path):
    shutil.copy(ROOT / "examples/echo/echo.wasm", tmp_path)
    (tmp_path / "text.wasm").write_text("not a module")
    source = f"""\
        from kube32.conformance.helpers import *
        from ._shared import ECHO
        @scenario()
        async def raises(s):
            (await s.get("Namespace", s.namespace))["absent"]
        @scenario()
        async def exits(s):
            raise SystemExit(0)
        @scenario()
        async def not_wasm(s):
            await run_pod(s, "a", {str(tmp_path / "text.wasm")!r})
        @scenario()
        async def no_target(s):
            await run_pod(s, "echo", ECHO)
            await migrate(s, "echo", "absent")
        @scenario()
        async def differs(s):
            s.observe("bytes", s.side.label.encode())
        @scenario()
        async def skips(s):
            raise Skipped("no sensor")
        @scenario("Pod/log", name="echoes")
        async def passes(s):
            await run_pod(s, "echo", ECHO, env={{"GREETING": "hello"}}, node=s.nodes[1])
            echoed = (await request(s, "echo", "/a?b", "PUT", {{"c": 1}})).body
            s.expect("head", echoed.splitlines()[:4], ["greeting: hello", "method: PUT", "path: /a", "query: b"])
            s.expect("body", echoed.splitlines()[-1], '{{"c":1}}')
            s.expect("log", await logs(s, "echo"), "")
            s.expect("kubectl", await kubectl(s, "get", "pods", "-o", "name"), "pod/echo\\n")
        @scenario(disruptive=True)
        async def drains(s):
            assert False
    """
    write(tmp_path, mine=textwrap.dedent(source), _shared=f"ECHO = {str(tmp_path / 'echo.wasm')!r}")
    output = tested.cli("conformance", f"--scenarios={tmp_path}", code=1)
    for expected in (
        f"tested cluster: {tmp_path}/mine.py:5: KeyError: 'absent'",
        "mine.py:8: SystemExit: 0",
        "mine.py:11: PUT /apis/kube32.io/v1/modules/",
        "mine.py:15: migration of pod echo to absent failed: ",
        "b'reference'",
        "mine/skips ... skipped: no sensor",
        "mine/echoes ... ok",
        "Skipped 1: needs --disruptive\n    mine/drains",
        "1 matching, 1 different, 4 failed on both, 2 skipped",
    ):
        assert expected in output
    assert "Traceback" not in output


def test_a_crash_is_shown_with_its_lines_and_is_no_difference(tested, tmp_path):
    project = frames.project(tmp_path / "frames")
    tested.cli("build", str(project))
    source = f"""\
        @scenario()
        async def fails(s):
            await run_pod(s, "frames", {str(project / "build/frames.wasm")!r})
            s.expect("status", (await request(s, "frames", "/")).code, 200)
        @scenario()
        async def passes(s):
            await deploy(s, {str(project)!r})
            await s.wait("Pod", "frames", "to run", lambda pod: pod["status"]["phase"] == "Running")
            s.observe("status", (await request(s, "frames", "/")).code)
    """
    write(tmp_path, mine=IMPORTS + textwrap.dedent(source))
    output = tested.cli("conformance", f"--scenarios={tmp_path}", f"--junit={tmp_path}/r.xml", code=1)
    assert "mine/fails ... FAILED ON BOTH" in output and "mine/passes ... ok" in output
    for part in ("both clusters: pod frames crashed:", f"k32_handle, at {frames.DIVISION}", frames.CALLER):
        assert output.count(part) == 2, output
        assert part in (tmp_path / "r.xml").read_text()
    assert "1 matching, 0 different, 1 failed on both, 0 skipped" in output


def test_the_command_lists_scenarios_and_exits_with_2_for_a_broken_file(tested, tmp_path):
    command = "conformance", "--list", f"--scenarios={write(tmp_path, a_b=VALID)}", f"--scenarios={EXAMPLE}"
    assert tested.cli(*command) == "a-b/one\ncounter/keeps-its-count\n"
    assert tested.cli(*command, "--only=counter") == "counter/keeps-its-count\n"
    write(tmp_path, broken="\ndef f(:\n")
    assert (
        tested.cli(*command, code=2) == f"kube32-cli: {tmp_path}/broken.py:2: SyntaxError: invalid syntax\n"
    )


@pytest.mark.parametrize(
    ("files", "message"),
    [
        ({}, "no scenario files"),
        ({"_only": VALID}, "no scenario files"),
        ({"a": "async def one(s): pass"}, r"a\.py: no function has @scenario"),
        ({"a": "import json\n\njson.loads('')"}, r"a\.py:3: JSONDecodeError: Expecting value"),
        ({"a": "import absent"}, r"a\.py:1: ModuleNotFoundError"),
        ({"a": "import sys\nsys.exit()"}, r"a\.py:2: SystemExit$"),
        ({"a": "from . import _b", "_b": "\n\n1 / 0"}, r"_b\.py:3: ZeroDivisionError"),
        ({"a": "from . import _b", "_b": "if 1:\npass"}, r"_b\.py:2: IndentationError"),
        ({"a": VALID.encode("utf-16")}, r"a\.py(:1)?: \w+Error: .*null bytes"),
        ({"a": VALID + VALID}, r"a\.py:5: the scenario a/one is already defined at .*a\.py:2$"),
        ({"a-b": VALID, "a_b": VALID}, r"a_b\.py:2: the scenario a-b/one is already defined at .*a-b\.py:2$"),
        ({"a": VALID.replace("()", "")}, r"a\.py:2: TypeError: write @scenario\(\) with"),
        ({"a": VALID.replace("pass", "s.get('Pod', 'a')")}, r"a\.py:3: s\.get\(\) never runs without await"),
        ({"a": VALID.replace("pass", "logs(s, 'a')")}, r"a\.py:3: logs\(\) never runs without await"),
        ({"a": VALID.replace("async ", "")}, r"a\.py:2: TypeError: .*async def"),
        ({"a": VALID.replace("(s)", "()")}, r"a\.py:2: TypeError: .*one argument"),
        ({"a": VALID.replace("()", "('Jobs')")}, r"a\.py:2: ValueError: 'Jobs' is not a kind"),
        ({"a": VALID.replace("()", "(nodes='2')")}, r"a\.py:2: ValueError: nodes='2'"),
        ({"a": VALID.replace("()", "(name='a/b')")}, r"a\.py:2: ValueError: name='a/b'"),
    ],
)
def test_a_mistake_is_reported_with_its_place(tmp_path, files, message):
    with pytest.raises(CannotRun, match=message):
        own.load([write(tmp_path, **files)])


@pytest.mark.parametrize(("name", "message"), [("absent", "No such file"), ("a.py", "Not a directory")])
def test_the_option_needs_a_folder(tmp_path, name, message):
    with pytest.raises(CannotRun, match=f"--scenarios .*{name}: {message}"):
        own.load([write(tmp_path, a=VALID) / name])


def test_a_file_that_another_imports_declares_its_scenarios_once(tmp_path):
    write(tmp_path, a="from .json import one as other\n" + VALID, json=b"\xef\xbb\xbf" + VALID.encode())
    assert [one.name for one in own.load([tmp_path, tmp_path])] == ["json/one", "a/one"]
