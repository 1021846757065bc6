"""Programs as people write them, built by `kube32-cli build`, on a simulated node and within a Cardputer's heap."""

import struct
from functools import cache
from pathlib import Path

import pytest

from kube32.console.errors import UserError
from kube32.contract import LIMITS
from kube32.formats.wasm_module import parse_module
from kube32.project.build import build
from kube32.project.new import new_project
from kube32.project.source import Project
from kube32.sdk.languages import LANGUAGES
from kube32.wasm.traits import function_sizes
from tests.contract.prober import RESULTS, prober
from tests.e2e.support.newcomer import need
from tests.e2e.support.tiny import cluster, tiny
from tests.e2e.support.world import World
from tests.patience import PATIENCE

__all__ = ["cluster", "tiny"]

PROGRAMS = Path(__file__).parent / "programs"
PODS = "/api/v1/namespaces/default/pods"
NODES = ("laptop", "tiny")
# Added to each template's handler, before the given text.
ADDITIONS = {
    "c": ("if (!is_for_home())", ""),
    "rust": (
        "let (status, answer)",
        """match request.path() {
            "/print" => println!("hi {}", len > 0),
            "/panic" => drop(kube32::env("SENSOR").expect("sensor missing")),
            "/hoard" => kube32::log(&"x".repeat(70000)),
            _ => {}
        }""",
    ),
    "assemblyscript": (
        'if (request.path != "/")',
        """if (request.path == "/print") {
             console.log(`hi ${Math.random() != Math.random() && new Date(Date.now()).getUTCFullYear() > 2023}`);
           }
           if (request.path == "/panic") throw new Error("sensor missing");
           if (request.path == "/hoard") console.log("x".repeat(70000));""",
    ),
    "zig": (
        "if (!std.mem.eql",
        """if (std.mem.eql(u8, request.path(), "/print")) std.log.info("hi {}", .{len > 0});
           if (std.mem.eql(u8, request.path(), "/panic")) @panic("sensor missing");""",
    ),
}
CONSTRUCTOR = "__attribute__((constructor)) static void set_up(void) {{ {}; }}\n"


@pytest.fixture
def world(cluster, tiny):
    yield World(cluster)
    cluster.kubectl("delete", "jobs,pods", "--all", PATIENCE)


@pytest.fixture(scope="module")
def compiled(tmp_path_factory):
    """Builds a new project with `statement` (default: ADDITIONS) and `appended`, or `program` in its place."""

    @cache
    def compiled(language, appended="", program="", statement=""):
        folder = tmp_path_factory.mktemp(language) / "hello"
        new_project(folder, language)
        main, (anchor, added) = folder / LANGUAGES[language].main, ADDITIONS[language]
        main.write_text(
            program or main.read_text().replace(anchor, f"{statement or added}\n{anchor}") + appended
        )
        if program and language == "rust":
            main.rename(folder / "src" / "main.rs")
            manifest = folder / "Cargo.toml"
            manifest.write_text(manifest.read_text().replace('[lib]\ncrate-type = ["cdylib"]', ""))
        with pytest.MonkeyPatch.context() as patch:
            need(language, patch)
            try:
                return build(Project(folder)).read_bytes()
            except UserError as error:
                if "npm cannot install" in str(error) or "Install the target" in str(error):
                    pytest.skip(str(error))
                raise

    return compiled


def start(world, wasm, node, **fields):
    world.push("hello", wasm)
    world.pod_of("hello", "hello", node, **fields)
    world.ready("hello")


def migrate(world, node):
    """One page fills a Cardputer, which reports memory pressure for a moment after the pod has left."""

    def arrived():
        status = world.move("hello", node)
        assert status["phase"] == "Completed" or status["reason"] == "NoRoom", status
        return status["phase"] == "Completed"

    world.cluster.until(f"the pod is on {node}", arrived)


def request(world, path):
    return world.cluster.http("GET", f"{PODS}/hello/proxy{path}")[0]


def log_of(world, query=""):
    return world.cluster.http("GET", f"{PODS}/hello/log{query}")[2].decode()


def crash_log(world):
    def found():
        return next(
            (log for log in (log_of(world), log_of(world, "?previous=true")) if "wasm trap" in log), None
        )

    return world.cluster.until("the trap is in the log", found)


@pytest.mark.parametrize("language", LANGUAGES)
def test_each_template_runs_on_a_cardputer_and_migrates(world, compiled, language):
    start(world, compiled(language), "tiny")
    visitor = 0
    for node in ("laptop", "tiny", None):
        for _ in range(30):  # more garbage than one page holds
            visitor += 1
            assert world.ask("hello") == f"Hello! You are visitor {visitor}.\n".encode()
        if node:
            migrate(world, node)


def test_a_handler_with_printf_and_strtod_runs_on_a_cardputer_and_migrates(world, compiled):
    wasm = compiled("c", program=(PROGRAMS / "statistics.c").read_text())
    assert sum(function_sizes(wasm, parse_module(wasm, LIMITS))) > 45_000
    start(world, wasm, "tiny")
    for day, node in (("Fri 1970-01-02", "laptop"), ("Sat 1970-01-03", "tiny"), ("Sun 1970-01-04", None)):
        body = world.cluster.http("GET", f"{PODS}/hello/proxy/3/1e2,0.125,0x10")[2]
        assert body.decode() == f"{day}: median 16.000, geometric mean 5.848, largest 100\n"
        if node:
            migrate(world, node)


@pytest.mark.parametrize("node", NODES)
@pytest.mark.parametrize("language", ["rust", "assemblyscript", "zig"])
def test_prints_and_panics_reach_the_log(world, compiled, language, node):
    start(world, compiled(language), node)
    assert (request(world, "/print"), request(world, "/panic")) == (404, 500)
    log = crash_log(world)
    assert "hi true\n" in log and "sensor missing" in log
    assert "at _R" not in log and "at _ZN" not in log


@pytest.mark.parametrize("node", NODES)
@pytest.mark.parametrize("language", ["rust", "assemblyscript"])
def test_running_out_of_memory_names_the_limit(world, compiled, language, node):
    start(world, compiled(language), node, memory="64Ki")
    assert request(world, "/hoard") == 500
    assert "out of memory (the limit is 65536 bytes)" in crash_log(world)


@pytest.mark.parametrize(("memory", "block"), [("48Ki", 300), ("64Ki", 1000), ("3Mi", 100000)])
def test_the_rust_allocator_reuses_and_grows_its_memory(world, compiled, memory, block):
    wasm = compiled(
        "rust", (PROGRAMS / "heap.rs").read_text(), statement="churn(request.target[7..].parse().unwrap());"
    )
    start(world, wasm, "laptop", memory=memory)
    assert [request(world, f"/churn?{block}") for _ in range(3)] == [404] * 3
    assert log_of(world) == "merged\n" * 3


@pytest.mark.parametrize(
    "source",
    [CONSTRUCTOR.format('k32_log("once", 4)'), "#include <stdio.h>\n" + CONSTRUCTOR.format('puts("once")')],
    ids=["freestanding", "wasi reactor"],
)
def test_a_constructor_runs_once_however_often_the_pod_migrates(world, compiled, source):
    start(world, compiled("c", source), "tiny")
    for visitor, node in enumerate([*NODES, "laptop"], 1):
        migrate(world, node)
        assert world.ask("hello").endswith(f"visitor {visitor}.\n".encode())
    assert log_of(world).count("once\n") == 1


@pytest.fixture(scope="module")
def devkit(cluster):
    """A board with PSRAM, for programs whose code is too large for a Cardputer's heap."""
    cluster.board("devkit", "--profile", "board-psram")


def run_job(world, name, node, **fields):
    """Returns the lines of its log. `name` is also the condition to wait for."""
    container = {"name": "main", "image": "job", "env": [{"name": "WHO", "value": "you"}], **fields}
    template = {"spec": {"containers": [container], "nodeName": node, "restartPolicy": "Never"}}
    spec = {"template": template, "backoffLimit": 0}
    job = {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": name}, "spec": spec}
    world.json("POST", "/apis/batch/v1/namespaces/default/jobs", job)
    world.cluster.kubectl("wait", f"--for=condition={name}", f"job/{name}", PATIENCE)
    return world.cluster.kubectl("logs", f"job/{name}").splitlines()


def test_printf_runs_as_a_job_on_a_cardputer(world, compiled):
    world.push("job", compiled("c", program='#include <stdio.h>\nint main(void) { printf("hello %d", 3); }'))
    assert run_job(world, "complete", "tiny") == ["hello 3"]


@pytest.mark.usefixtures("devkit")
@pytest.mark.parametrize("node", ["laptop", "devkit"])
@pytest.mark.parametrize(("language", "file"), [("c", "job.c"), ("rust", "job.rs")])
def test_a_program_with_main_runs_as_a_job(world, compiled, language, file, node):
    world.push("job", compiled(language, program=(PROGRAMS / file).read_text()))
    for name, words, first, code in (
        ("complete", {"args": ["a b", "$(WHO)"]}, "[main][a b][you] you 0.75", 0),
        ("failed", {"command": ["job"], "args": [""]}, "[job][] you 0.50", 3),
    ):
        log = run_job(world, name, node, **words)
        assert log[:3] == [first, "slept 1, dated 1, random 1, no file 1, no input 1", "hello"]
        (pod,) = world.json("GET", f"{PODS}?labelSelector=job-name={name}")["items"]
        assert pod["status"]["containerStatuses"][0]["state"]["terminated"]["exitCode"] == code


def capability(name):
    return {"securityContext": {"capabilities": {"add": [name]}}}


@pytest.mark.parametrize(
    ("container", "annotations", "granted"),
    [
        (
            {"resources": {"limits": {"esp32.io/gpio-2": "1", "esp.io/i2c-bus-0": "1"}}},
            {},
            {"gpio": -19, "i2c": -19},
        ),
        ({"resources": {"limits": {"esp32.io/gpio-2": "0"}}, **capability("CHANNEL_IPC")}, {}, {"ipc": 0}),
        (capability("TFT_DISPLAY"), {"kube32.io/placement": "hardware"}, {"tft-display": -19}),
        (capability("IPC"), {"kube32.io/i2c-device": "bus=0,addr=0x77"}, {"ipc": 0, "i2c": -19}),
    ],
)
def test_both_kinds_of_node_grant_the_same(world, container, annotations, granted):
    devices = ["gpio", "i2c", "ipc", "tft-display"]
    respond = [("k32_resp_begin", 200, ""), ("k32_resp_write", RESULTS, 16)]
    world.push("needs", prober([*(("k32_need", device) for device in devices), *respond], "k32_handle"))
    for node in NODES:
        spec = {"containers": [{"name": "main", "image": "needs", **container}], "nodeName": node}
        metadata = {"name": node, "annotations": annotations}
        world.json("POST", PODS, {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})
        world.ready(node)
        assert list(struct.unpack("<4i", world.ask(node))) == [
            granted.get(device, -1) for device in devices
        ], node
