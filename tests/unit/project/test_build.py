"""Builds trees of C and C++, always from the current sources."""

import hashlib
import json
import os
import shutil
import subprocess
import sys

import pytest
import wasmtime
from tests.conftest import BIN, ROOT
from tests.support import frames
from tests.support.checking import findings, run, write

from kube32.console.errors import UserError
from kube32.contract import NAMES
from kube32.project.build import build, update
from kube32.project.source import Project
from kube32.sdk import compilers, debug_info

pytestmark = pytest.mark.tier("slow")
COUNTER = ROOT / "examples/counter/counter.wasm"
TICK = '__attribute__((export_name("k32_tick"))) int k32_tick(int n) {{ (void)n; {} }}\n'


@pytest.fixture(autouse=True)
def own_cache(tmp_path, monkeypatch):
    monkeypatch.setattr(debug_info, "folder", lambda: tmp_path / "symbols")


@pytest.fixture(params=["clang", "ziglang"])
def each_compiler(request, monkeypatch, tmp_path):
    if request.param == "ziglang":
        monkeypatch.setenv("PATH", str(tmp_path))
    compilers.c_compiler.cache_clear()
    yield
    compilers.c_compiler.cache_clear()


def ticked(module, argument=0):
    store = wasmtime.Store()
    store.set_wasi(wasmtime.WasiConfig())
    linker = wasmtime.Linker(store.engine)
    linker.define_wasi()
    exports = linker.instantiate(store, wasmtime.Module(store.engine, module)).exports(store)
    if "_initialize" in exports:
        exports["_initialize"](store)
    return exports["k32_tick"](store, argument)


def result_of(folder):
    return ticked(build(Project(folder)).read_bytes())


def deployed_digest(source):
    done = run("deploy", source, "--dry-run", "-o", "json")
    assert done.exit_code == 0, done.output
    (pod,) = (obj for obj in json.loads(done.stdout)["items"] if obj["kind"] == "Pod")
    return pod["metadata"]["annotations"][NAMES.ann_wasm_sha256]


def test_deploy_and_check_use_a_changed_header_whatever_its_time(tmp_path):
    folder = frames.project(tmp_path / "app")
    header, module = folder / "include/frame.h", folder / "build/app.wasm"
    first = deployed_digest(folder)
    assert deployed_digest(folder) == first

    header.write_text(frames.HEADER.replace("mean ", "MEAN "))
    os.utime(header, (0, 0))
    assert deployed_digest(folder) == hashlib.sha256(module.read_bytes()).hexdigest() != first
    assert b"MEAN " in module.read_bytes()

    header.write_text("not C at all")
    before = module.read_bytes()
    for words in (["deploy", "--dry-run"], ["check"]):
        done = run(*words, folder)
        assert done.exit_code == 1 and "include/frame.h:1:1: error" in done.output
        assert "does not compile" in done.output
    assert deployed_digest(module) == hashlib.sha256(before).hexdigest()


def test_only_what_has_changed_is_compiled_again(tmp_path):
    main = '#include "value.h"\nint other(void);\n' + TICK.format("return VALUE + other();")
    files = {
        "main.c": main,
        "include/value.h": "#define VALUE 1",
        "src/b.c": "int other(void) { return 10; }",
    }
    folder = write(tmp_path / "app", files)

    def objects():
        return {(path.name, path.stat().st_mtime_ns) for path in (folder / "build").rglob("*.o")}

    assert result_of(folder) == 11
    before = objects()
    write(folder, {"value.h": "#define VALUE 2"})  # it hides the other one
    assert result_of(folder) == 12
    assert len(objects()) == 2 and [name[:3] for name, _ in objects() & before] == ["b.c"]


def test_the_module_does_not_depend_on_the_folders_place(tmp_path, monkeypatch):
    files = {"src/main.c": TICK.format("return (int)__FILE__;")}
    first = build(Project(write(tmp_path / "a/app", files))).read_bytes()
    monkeypatch.chdir(write(tmp_path / "other place/app", files))
    assert build(Project(type(tmp_path)())).read_bytes() == first


def test_the_settings_reach_the_compiler_and_the_linker(tmp_path, each_compiler):
    settings = """build:
      sources: [code/*.c, ../shared/*.c]
      include: ../shared
      defines: {UNIT: 3}
      flags: -O2 -std=c11 -std=c++20
      linkFlags: --export=shared
      stack: 1Ki
    """
    checks = '#include "shared.h"\n_Static_assert(__STDC_VERSION__ == 201112L, "");\nstatic char data = 1;\n'
    main = checks + TICK.format("return UNIT * shared() + (int)&data;")
    shared = {"shared.h": "int shared(void);", "zähler.c": "int shared(void) { return 100000; }"}
    write(tmp_path / "shared", shared)
    folder = write(tmp_path / "app", {"devices.yaml": settings, "code/-main.c": main, "unused.c": "wrong"})
    built = update(Project(folder))
    assert ticked(built.module) == 300000 + 1024  # the data starts where the stack ends
    assert b"\x06shared\x00" in built.module
    assert {path.as_posix() for path in built.inputs} == {"code/-main.c", *(f"../shared/{n}" for n in shared)}


def test_a_source_that_another_includes_is_not_compiled_twice(tmp_path):
    main = '#include "src/tä ble.c"\n' + TICK.format("return table();")
    assert result_of(write(tmp_path, {"main.c": main, "src/tä ble.c": "int table(void) { return 7; }"})) == 7


def test_cxx_has_its_library_its_constructors_and_the_wrappers(tmp_path, capfd):
    main = """#include <vector>
    #include "runtime/kube32.h"
    extern "C" int twice(int);
    struct Base { virtual int size() = 0; };
    struct List : Base { std::vector<int> items{1, 2, 3}; int size() override { return items.size(); } };
    Base *list = new List;
    """
    files = {"src/main.cpp": main + TICK.format("return twice(list->size());")}
    assert result_of(write(tmp_path, files | {"src/c.c": "int twice(int new) { return 2 * new; }"})) == 6
    assert capfd.readouterr().err == ""


@pytest.mark.parametrize("first_line", ["", "#include <string.h>"])
def test_a_link_error_names_the_project_and_its_sources(tmp_path, capfd, first_line):
    main = f"{first_line}\nint absent(void);\n" + TICK.format("return absent();")
    with pytest.raises(UserError, match=r"^app cannot be linked from main\.c; .* build\.sources"):
        build(Project(write(tmp_path / "app", {"main.c": main})))
    assert "undefined symbol: absent" in capfd.readouterr().err


def test_commands_in_one_folder_may_build_at_the_same_time(tmp_path):
    folder = frames.project(tmp_path / "app")
    environment = os.environ | {"KUBE32_BUILD_DIR": str(tmp_path)}
    command = [BIN / "kube32-cli", "build", folder]
    processes = [subprocess.Popen(command, env=environment, stdout=subprocess.DEVNULL) for _ in range(2)]
    assert [process.wait() for process in processes] == [0, 0]


def test_a_teams_command_runs_each_time_and_keeps_its_own_output(tmp_path):
    command = (
        'clang --target=wasm32 -g -I"$KUBE32_INCLUDE" -nostdlib -Wl,--no-entry -o build/app.wasm lib/a.c'
    )
    settings = f"build:\n  command: {command}\n  module: build/app.wasm"
    folder = write(tmp_path / "app", {"devices.yaml": settings})
    for number in (1, 2):
        write(folder, {"lib/a.c": '#include "runtime/kube32.h"\n' + TICK.format(f"return {number};")})
        built = update(Project(folder))
        assert ticked(built.module) == number
    assert built.debug == (folder / "build/app.wasm").read_bytes()
    assert b".debug_line" in built.debug and b".debug_line" not in built.module


@pytest.mark.parametrize(
    ("code", "message"),
    [
        ("exit(3)", "the build command failed"),
        ("pass", "has not written"),
        ("open('out.wasm', 'w').write('text')", r"out\.wasm: "),
    ],
)
def test_a_command_that_makes_no_module_is_an_error(tmp_path, code, message):
    build_field = {"command": f'"{sys.executable}" -c "{code}"', "module": "out.wasm"}
    with pytest.raises(UserError, match=message):
        build(Project(write(tmp_path, {"devices.yaml": json.dumps({"build": build_field})})))


def test_a_prebuilt_module_is_deployed_only_if_the_project_names_it(tmp_path):
    folder = write(tmp_path / "app", {"app.c": "wrong"})
    shutil.copy(COUNTER, folder / "app.wasm")
    advice = "add build: {module: app.wasm} to devices.yaml"
    assert advice in run("deploy", folder, "--dry-run").stderr
    write(folder, {"app.c": TICK.format("return 0;")})
    assert [advice in each["message"] for each in findings(folder)] == [True]

    write(folder, {"app.c": "wrong", "devices.yaml": "build: {module: app.wasm}"})
    assert deployed_digest(folder) == hashlib.sha256(COUNTER.read_bytes()).hexdigest()
    assert findings(folder) == []


@pytest.mark.parametrize("text", ["build: {stack: lots}", "build: {stack: [}"])
def test_faulty_settings_are_reported_once_and_nothing_is_compiled(tmp_path, text):
    folder = write(tmp_path / "app", {"src/a.c": "wrong", "devices.yaml": text})
    assert [(each["file"], each["line"]) for each in findings(folder)] == [(str(folder / "devices.yaml"), 1)]


def test_check_builds_the_other_projects_of_a_test(tmp_path):
    write(tmp_path / "other", {"main.c": TICK.format("return 0;")})
    test = "projects: [../other]\nsteps: [sleep: 1s]"
    folder = write(tmp_path / "app", {"main.c": TICK.format("return 0;"), "test.yaml": test})
    assert findings(folder) == []
    write(tmp_path / "other", {"main.c": "wrong"})
    assert [(each["line"], each["severity"]) for each in findings(folder)] == [(1, "warning")]


def test_the_sizes_add_up_to_the_module(tmp_path):
    folder = frames.project(tmp_path / "app")
    table = run("build", folder, "--sizes").stdout.partition("FUNCTION\n")[2].partition("\n\n")[0]
    sizes = {name: int(size) for size, _, name in (row.split(maxsplit=2) for row in table.splitlines())}
    assert {"k32_handle", "parse", "mean", "(data)"} <= sizes.keys()
    assert list(sizes.values()) == sorted(sizes.values(), reverse=True)
    assert sum(sizes.values()) == (folder / "build/app.wasm").stat().st_size
    assert sizes["k32_handle"] > sizes["mean"] > sizes["k32_alloc"]


BUGS = """
struct Frame { int count; short values[4]; };
__attribute__((noinline)) void store(struct Frame *frame, int i) { frame->values[i] = 1; }
__attribute__((noinline)) void fill(char *at, int n) { while (n--) ((volatile char *)at)[n] = 1; }
__attribute__((noinline)) void overrun(int n) { char buffer[16]; fill(buffer, n); }
static struct Frame frames[4];
volatile int most = 2147483647;
int *volatile nowhere;
volatile float huge = 1e20f;
"""
CASES = "if (n == 1) store(frames, 4); if (n == 2) return most + n; if (n == 3) return most << (n + 30);"
CASES += "if (n == 4) return *nowhere; if (n == 5) overrun(n + 27); store(frames, 3); return 0;"
REPORTS = ["array index out of bounds", "addition overflows", "shift out of range", "null or", "was overrun"]


def test_the_sanitizer_names_what_a_normal_build_lets_pass(tmp_path, each_compiler):
    project = Project(write(tmp_path / "app", {"main.c": BUGS + TICK.format(CASES)}))
    normal, checked = update(project).module, update(project, sanitize=True).module
    assert ticked(checked) == 0
    for number, report in enumerate(REPORTS, 1):
        ticked(normal, number)
        with pytest.raises(wasmtime.Trap, match=f"abort: [^\n]*{report}"):
            ticked(checked, number)
    assert project.module.read_bytes() == normal


def test_each_check_of_a_function_has_its_own_line(tmp_path, each_compiler):
    reads = "".join(f"\nif (n & {16 << i}) sum += {name}[n & 7];" for i, name in enumerate("abc"))
    main = "int a[4], b[4], c[4]; volatile int sum; " + TICK.format(f"{reads}\nreturn 0;")
    built = update(Project(write(tmp_path / "app", {"main.c": main})), sanitize=True)
    line_at = debug_info.lookup_in(built.module, built.debug)
    for i in range(3):
        with pytest.raises(wasmtime.Trap) as raised:
            ticked(built.module, (16 << i) + 5)
        assert line_at(raised.value.frames[1].module_offset) == f"main.c:{2 + i}"


@pytest.mark.parametrize(
    "files", [{"main.py": ""}, {"asconfig.json": "{}"}, {"devices.yaml": "build: {module: a.wasm}"}]
)
def test_the_sanitizer_is_refused_where_it_would_check_nothing(tmp_path, files):
    done = run("test", write(tmp_path / "app", files | {"test.yaml": "steps: [sleep: 1s]"}), "--sanitize")
    assert done.exit_code == 2 and "--sanitize applies only to" in done.stderr
