"""How a container starts, ends and restarts, and what its status and its log then say."""

import asyncio
import hashlib
import re
from functools import partial
from typing import Any

from kube32.conformance import agent, containers, pods
from kube32.conformance._conditions import Needs
from kube32.conformance._engine import common_conditions
from kube32.conformance.agent import MEMORY, Call, Errors
from kube32.conformance.normalize import without
from kube32.conformance.scenario import scenario
from kube32.conformance.session import OCTETS, STRATEGIC, Session
from kube32.contract import NAMES
from kube32.model.objects import Obj, condition, is_true

_NESTED = """(module (memory 1) (func $inner unreachable) (func $outer (call $inner))
  (func $start (export "_start") (call $outer)))"""
_LONG_LOOP = """(local i32)
  (loop (br_if 0 (i32.lt_u (local.tee 0 (i32.add (local.get 0) (i32.const 1))) (i32.const 2000000))))"""
_START_FUNCTION = """(module (import "env" "k32_log" (func $log (param i32 i32))) (memory (export "memory") 1)
  (data (i32.const 0) "first words") (func $first {}) (start $first) (func (export "_start")))"""
# It counts its ticks and is always idle, except after a POST.
_IDLER = """(module (import "env" "k32_idle_until" (func $until (param i32)))
  (import "env" "k32_time_ms" (func $now (result i64)))
  (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
  (import "env" "k32_resp_write" (func $write (param i32 i32) (result i32))) (memory (export "memory") 1)
  (func $idle (call $until (i32.add (i32.wrap_i64 (call $now)) (i32.const 3600000))))
  (func (export "k32_alloc") (param i32) (result i32) (i32.const 16))
  (func (export "k32_tick") (param i32) (result i32)
    (i32.store (i32.const 0) (i32.add (i32.load (i32.const 0)) (i32.const 1))) (call $idle) (i32.const 0))
  (func (export "k32_handle") (param i32 i32) (result i32)
    (if (i32.eq (i32.load8_u (i32.const 16)) (i32.const 71)) (then (call $idle)))
    (call $begin (i32.const 200) (i32.const 0) (i32.const 0))
    (call $write (i32.const 0) (i32.const 4))))"""
_LOG = "(call $log (i32.const 0) (i32.const 11))"


async def _observe_end(s: Session, name: str, *end: Any) -> None:
    """Compares the pod's status and log, and deletes it. `end` is its exit code, reason and message."""
    await containers.terminated(s, name, *end)
    log = await containers.log(s, name)
    s.observe(f"log of {name}", [containers.comparable(line, end[0]) for line in log])
    await s.delete("Pod", name)


@scenario(on_node=True, pods=1)
async def endings(s: Session) -> None:
    """Each kind of failure has its exit code, and the client of the last request learns of it."""
    words = ("k32_fs_open", "/dev/termination-log", 0x41), ("k32_fs_write", 0, "last words")
    budget = {NAMES.ann_execution_budget: "0.05s"}
    fallback = {"terminationMessagePolicy": "FallbackToLogsOnError"}
    cases: tuple[tuple[str, list[Call], Obj, Obj, int, int, str, str], ...] = (
        (
            "divide",
            [("k32_resp_begin", 200, ""), ("divide", 1, 0)],
            {},
            {},
            500,
            136,
            "Error",
            "divide by zero",
        ),
        (
            "bounds",
            [("load", MEMORY - 3)],
            fallback,
            {},
            500,
            139,
            "Error",
            "started\nwasm trap: out of bounds",
        ),
        (
            "kernel",
            [("k32_argmax_f32", 0, 0)],
            {},
            {},
            500,
            134,
            "Error",
            "unsupported import env.k32_argmax",
        ),
        ("budget", [("spin",)], {}, budget, 500, 152, "Error", "ran longer than 50 ms"),
        ("sleeps", [("esp32_delay_ms", 20)] * 5, {}, budget, 500, 152, "Error", "ran longer than 50 ms"),
        ("units", [("spin",)], {}, {NAMES.ann_execution_budget: "2000000"}, 500, 152, "Error", "than 30 ms"),
        ("exit", [("k32_resp_begin", 201, ""), ("k32_exit", 3)], {}, {}, 201, 3, "Error", "exit code 3"),
        ("words", [*words, ("proc_exit", 0)], fallback, {}, 500, 0, "Completed", "last words"),
    )
    for name, calls, container, annotations, status, *end in cases:
        pod = await agent.start(s, name, container, annotations, restartPolicy="Never")
        s.observe_response(f"response of {name}", status, await pod.send(*calls))
        await _observe_end(s, name, *end)
    for name, source, *end in (
        ("nested", _NESTED, 134, "Error", "in _start, at inner"),
        ("start-loop", _START_FUNCTION.format(_LONG_LOOP), 0, "Completed", ""),
    ):
        await pods.create_pod(s, name, **pods.inline(source), restartPolicy="Never")
        await _observe_end(s, name, *end)
    for name, code, exit_code, cause in (
        ("start-trap", "unreachable", 134, "unreachable"),
        ("start-divide", "(drop (i32.div_u (i32.const 1) (i32.const 0)))", 136, "integer divide by zero"),
        (
            "start-overflow",
            "(drop (i32.div_s (i32.const 0x80000000) (i32.const -1)))",
            136,
            "integer overflow",
        ),
    ):
        source = _START_FUNCTION.format(f"{_LOG} {code}")
        await pods.create_pod(s, name, **pods.inline(source), restartPolicy="Never")
        ended = containers.first(await pods.in_phase(s, "Pod", name, "Failed"))["state"]["terminated"]
        found = ended["exitCode"], ended["message"].split(",")[0]
        s.expect(f"end of {name}", found, (exit_code, f"wasm trap: {cause} in (start)"))
        s.observe(f"message of {name}", ended["message"])
        s.observe(f"{name} has a container ID", "containerID" in ended)
        last = f"[kube32] exit code {exit_code}: {ended['message']}"
        s.expect(f"log of {name}", await containers.log(s, name), ["first words", last])
        await s.delete("Pod", name)
    await pods.create_pod(s, "too-large", **pods.inline('(module (memory 2) (func (export "_start")))'))
    await containers.waiting(s, "too-large", "CreateContainerConfigError", "raise limits.memory")


@scenario(on_node=True, pods=2)
async def restarts(s: Session) -> None:
    """The first is immediate and the second backs off. Each run keeps its own log."""
    pod = await agent.start(s, "agent", restartPolicy="OnFailure")
    first_run = containers.first(await s.get("Pod", "agent"))["containerID"]
    refusal = await s.compare("no previous log", 400, "GET", f"{s.path('Pod', 'agent', 'log')}?previous=true")
    s.expect(
        "its message", refusal["message"], 'previous terminated container "main" in pod "agent" not found'
    )
    await pod.send(("k32_log", "first"), ("k32_exit", 1))
    status = await containers.restarted(s, "agent")
    containers.expect_end(s, "first end", status["lastState"]["terminated"], 1, "Error")
    for query, expected in (
        ("", ["started"]),
        ("previous=true", ["started", "first"]),
        (f"containerID={first_run}", ["started", "first"]),
        (f"containerID={status['containerID']}", ["started"]),
    ):
        s.expect(f"log?{query}", await containers.log(s, "agent", query), expected)
    (stamped,) = await containers.log(s, "agent", "timestamps=true&tailLines=1")
    s.expect(f"{stamped} has a timestamp", bool(re.fullmatch(r"[-\d]{10}T[:.\d]+Z started", stamped)))
    await s.compare("log of an unknown run", 400, "GET", f"{s.path('Pod', 'agent', 'log')}?containerID=x")
    await pod.send(("k32_log", "second"), ("k32_exit", 2))
    await containers.waiting(s, "agent", "CrashLoopBackOff", "back-off 10s")
    await containers.event(s, "agent", "BackOff", "Back-off restarting failed container main")
    s.expect("previous log", await containers.log(s, "agent", "previous=true"), ["started", "second"])
    s.expect("phase", (await s.get("Pod", "agent"))["status"]["phase"], "Running")
    s.observe_response("request during the back-off", 503, await pod.get())

    done = await agent.start(s, "done", restartPolicy="OnFailure")
    await done.send(("k32_exit", 0))
    s.observe("completed", (await pods.in_phase(s, "Pod", "done", "Succeeded"))["status"])


@scenario(on_node=True, pods=3)
async def several_containers(s: Session) -> None:
    """Init containers run first, in order. Requests go to the container that handles them."""
    job, failing, endless = [await pods.image(s, name) for name in ("job", "failing", "endless")]
    small = {"resources": {"limits": {"memory": "4Ki"}}}
    pod = await pods.template(s, "staged", nodeName=s.nodes[0])
    pod["spec"]["containers"].insert(0, {"name": "side", "image": endless, **small})
    pod["spec"]["initContainers"] = [{"name": name, "image": job, **small} for name in ("one", "two")]
    await s.create("Pod", "staged", **pod)
    status = (await pods.ready(s, "staged"))["status"]
    s.observe("status", status)
    ends = [one["state"]["terminated"]["reason"] for one in status["initContainerStatuses"]]
    s.expect("ends of the init containers", ends, ["Completed"] * 2)
    s.expect(
        "conditions",
        sorted(row["type"] for row in common_conditions(status["conditions"]) if row["status"] == "True"),
        ["ContainersReady", "Initialized", "PodReadyToStartContainers", "PodScheduled", "Ready"],
    )
    s.expect("request count", (await pods.probe(s, "staged")).counter, 1)
    s.expect("log of an init container", await containers.log(s, "staged", "container=one"), ["done"])
    await s.delete("Pod", "staged")

    stages = [{"name": "one", "image": failing, **small}, {"name": "two", "image": job, **small}]
    await pods.create_pod(s, "fails", initContainers=stages, restartPolicy="Never")
    s.observe("failed init container", (await pods.in_phase(s, "Pod", "fails", "Failed"))["status"])
    await s.compare("log of a waiting container", 400, "GET", s.path("Pod", "fails", "log?container=main"))

    def init_waits(reason: str, found: Obj) -> bool:
        return bool(found["status"]["initContainerStatuses"][0]["state"]["waiting"]["reason"] == reason)

    for name, image, reason in (
        ("retries", failing, "CrashLoopBackOff"),
        ("stays", await pods.image(s), "CreateContainerConfigError"),
    ):
        await pods.create_pod(s, name, initContainers=[{"name": "one", "image": image, **small}])
        found = await s.wait("Pod", name, reason, partial(init_waits, reason))
        s.observe(f"init container that {name}", found["status"])
        s.expect("phase", found["status"]["phase"], "Pending")
        await s.delete("Pod", name)


@scenario(on_node=True, pods=1)
async def images(s: Session) -> None:
    """A pod waits for its module, and restarts when its image changes."""
    name, job = s.namespace, pods.module_bytes("job")
    await pods.create_pod(s, "invalid", container={"image": "ftp://a/b"})
    await containers.waiting(s, "invalid", "InvalidImageName")
    await containers.event(s, "invalid", "InspectFailed", "ftp://a/b")
    await s.delete("Pod", "invalid")

    async def retry(step: str) -> None:
        await s.patch("Pod", "late", metadata={"annotations": {"step": step}})

    container = {"image": f"example.com/team/{name}:v1"}
    await pods.create_pod(s, "late", container=container, restartPolicy="Never")
    await containers.waiting(s, "late", "ImagePullBackOff", "not found; push it")
    await containers.event(s, "late", "Failed", "ErrImagePull")
    await s.compare("log without a module", 400, "GET", s.path("Pod", "late", "log"))
    await s.create("Module", name)
    await retry("created")
    await containers.waiting(s, "late", "ImagePullBackOff", "has no data yet")
    await s.call("PUT", s.path("Module", name, "data"), job, OCTETS)
    await retry("uploaded")
    found = await pods.in_phase(s, "Pod", "late", "Succeeded")
    s.expect(
        "pinned digest",
        found["metadata"]["annotations"][NAMES.ann_wasm_sha256],
        hashlib.sha256(job).hexdigest(),
    )

    await pods.run_pod(s, "changed")
    await s.call(
        "PATCH",
        s.path("Pod", "changed"),
        {"spec": {"containers": [{"name": "main", "image": (image := await pods.image(s, "endless"))}]}},
        STRATEGIC,
    )
    status = await containers.restarted(s, "changed")
    s.expect(
        "imageID",
        status["imageID"],
        f"wasm-sha256:{hashlib.sha256(pods.module_bytes('endless')).hexdigest()}",
    )
    await containers.event(s, "changed", "Killing", "definition changed")
    s.expect("image", status["image"], image)


@scenario(on_node=True, pods=1)
async def similar_events(s: Session) -> None:
    """After ten different messages with one reason, a pod's further ones are combined."""
    await pods.create_pod(s, "pod", container={"image": f"{s.namespace}-0"})
    for number in range(11):
        patch = {"spec": {"containers": [{"name": "main", "image": f"{s.namespace}-{number}"}]}}
        await s.call("PATCH", s.path("Pod", "pod"), patch, STRATEGIC)
        found = await containers.event(s, "pod", "Failed", f'"{s.namespace}-{number}"')
        s.expect(f"message {number + 1} is combined", found["message"].startswith("(combined"), number == 10)


@scenario(on_node=True, pods=2)
async def deadlines_and_gates(s: Session) -> None:
    await pods.run_pod(s, "timed", activeDeadlineSeconds=200_000)
    await pods.create_pod(s, "gated", readinessGates=[{"conditionType": "example.com/gate"}])
    for status, expected in ((None, "does not exist"), ("False", "but False"), ("True", "")):
        if status:
            patch = {"status": {"conditions": [{"type": "example.com/gate", "status": status}]}}
            await s.call("PATCH", s.path("Pod", "gated", "status"), patch, STRATEGIC)

        def holds(pod: Obj, expected: str = expected) -> bool:
            message = (condition(pod, "Ready") or {}).get("message", "")
            return (
                is_true(pod, "ContainersReady")
                and expected in message
                and is_true(pod, "Ready") != bool(expected)
            )

        found = await s.wait("Pod", "gated", f"to follow its gate ({status})", holds)
        s.observe(f"Ready with the gate {status}", condition(found, "Ready"))
    s.expect("a distant deadline has not passed", is_true(await s.get("Pod", "timed"), "Ready"))
    await s.patch("Pod", "timed", spec={"activeDeadlineSeconds": 1})
    await containers.until(s, "timed", "to terminate", lambda found: found["state"]["terminated"])
    expired = (await s.get("Pod", "timed"))["status"]
    s.expect("phase and reason", (expired["phase"], expired["reason"]), ("Failed", "DeadlineExceeded"))
    s.observe("expired pod", expired)
    await containers.event(s, "timed", "DeadlineExceeded", "longer than the specified deadline")


def _lasting_part(status: Obj) -> Any:
    """What stays the same while a pod runs."""
    conditions = common_conditions(status["conditions"])
    return without({**status, "conditions": conditions}, "lastTransitionTime")


@scenario(on_node=True, pods=1)
async def status_repair(s: Session) -> None:
    """The kubelet corrects a status that somebody has overwritten."""
    right = (await pods.run_pod(s, "probe"))["status"]
    unready = [{**row, "status": "False"} if row["type"] == "Ready" else row for row in right["conditions"]]
    for wrong in (
        {"conditions": unready},
        {"containerStatuses": [{**containers.first({"status": right}), "restartCount": 5}]},
    ):
        await s.call("PATCH", s.path("Pod", "probe", "status"), {"status": wrong})
        await s.wait(
            "Pod",
            "probe",
            f"to have its {', '.join(wrong)} again",
            lambda pod: _lasting_part(pod["status"]) == _lasting_part(right),
        )
    s.expect("starts", (await pods.probe(s, "probe")).inits, 1)
    await s.call(
        "PATCH", s.path("Pod", "probe", "status"), {"status": {"conditions": unready, "reason": "Own"}}
    )
    s.expect("a reason that it has not set", (await pods.ready(s, "probe"))["status"].get("reason"), "Own")


@scenario(on_node=True, pods=2)
async def ticks(s: Session) -> None:
    """The first is immediate, and the others follow the pod's interval."""
    slow = await agent.start(
        s, "slow", None, {NAMES.ann_tick_interval: "1h30m", NAMES.ann_execution_budget: "off"}
    )
    fast = await agent.start(s, "fast", None, {NAMES.ann_tick_interval: "20"})
    await s.until("20 ticks", lambda: fast.result("load", agent.TICKS), lambda count: count > 20)
    count, now_ms = (one.result for one in await fast.run(("load", agent.TICKS), ("k32_time_ms",)))
    s.expect(f"{count} ticks in {now_ms} ms are at least 20 ms apart", count <= now_ms / 20 + 2)
    s.expect("ticks with a long interval", await slow.result("load", agent.TICKS), 1)


@scenario(on_node=True, pods=2)
async def idle_ticks(s: Session) -> None:
    """An idle pod gets one tick after a request or a changed annotation. A GET leaves its serial as it is."""
    options = pods.inline(_IDLER)
    options["annotations"][NAMES.ann_tick_interval] = "10"
    await pods.run_pod(s, "idler", **options)
    observer = await agent.start(s, "observer", grants=["SERVICE_CALL"])
    path = s.path("Pod", "idler", "proxy/")

    async def state() -> tuple[int, int]:
        await asyncio.sleep(0.2)
        response = await s.send("GET", path)
        s.expect("the status of a GET", response.code, 200)
        count = int.from_bytes(response.data, "little")
        return count, await observer.result("k32_pod_serial", "idler")

    count, serial = await s.until("the first tick", state, all)
    s.expect("ticks and serial while it is idle", await state(), (count, serial))
    await s.send("POST", path, b"", OCTETS)
    found = await s.until("a tick after a POST", state, lambda now: now[0] > count and now[1])
    s.expect("ticks after a POST", found[0], count + 1)
    s.expect("the serial has changed", found[1] != serial)
    await s.patch("Pod", "idler", metadata={"annotations": {"example.com/note": "new"}})
    found = await s.until("a tick after a changed annotation", state, lambda now: now[0] > count + 1)
    s.expect("ticks after a changed annotation", found[0], count + 2)
    s.expect("the serial of a missing pod", await observer.result("k32_pod_serial", "nobody"), 0)
    s.expect("the serial of a pod in a call", await observer.result("k32_pod_serial", "observer"), 0)


@scenario(
    on_node=True,
    pods=1,
    only_if=Needs(
        "a node with a board's rate limit for logs",
        lambda side: side.schedulable[0].limits.pod_log_burst_lines <= 200,
    ),
)
async def log_limits(s: Session) -> None:
    """A board keeps only the last lines, and counts those that come too fast."""
    limits = s.side.schedulable[0].limits
    pod = await agent.start(s, "agent")
    count = limits.pod_log_ring_bytes // 1000 + 2
    await pod.run(*(("k32_log", f"{number:01000}") for number in range(count)))
    kept = [int(line) for line in await containers.log(s, "agent")]
    s.expect("the last lines are kept", kept, list(range(count - len(kept), count)))
    s.expect(f"{len(kept)} lines fill the buffer", count - 5 <= len(kept) <= count - 2)
    await pod.run(*[("k32_log", "x\n" * 500)] * 4)

    async def last_lines() -> list[str]:
        await pod.run(("k32_log", "end"))
        return await containers.log(s, "agent")

    lines = await s.until("the rate limit to recover", last_lines, lambda found: found[-1] == "end")
    s.expect("dropped lines are counted", any("log lines dropped: more than" in line for line in lines))


@scenario(on_node=True, pods=1)
async def deletion_during_a_call(s: Session) -> None:
    """The call is interrupted after the grace period, and its client is told."""
    await pods.run_pod(s, "probe")
    blocked = asyncio.ensure_future(s.send("GET", s.path("Pod", "probe", "proxy/block")))
    s.cleanup.callback(blocked.cancel)
    await containers.logged(s, "probe", "request")
    await s.delete("Pod", "probe")
    s.observe_response("interrupted request", 502, await blocked)
    spinning = '(module (memory 1) (func (export "_start") (loop (br 0))))'
    await pods.run_pod(s, "spins", **pods.inline(spinning))
    await s.delete("Pod", "spins")


@scenario(on_node=True, pods=2)
async def saved_state_calls(s: Session) -> None:
    """A value has at most 1 KiB, and a workload that writes too much is refused without losing its value."""
    pod = await agent.start(s, "agent")
    await pod.expect(
        "saving and loading",
        (("k32_state_load", agent.Out(4)), Errors.NOENT, b""),
        (("k32_state_save", 0, 1025), Errors.INVAL),
        (("k32_state_save", MEMORY - 1, 2), Errors.FAULT),
        (("k32_state_save", "value"), 0),
        (("k32_state_load", agent.Out(9)), 5, b"value"),
        (("k32_state_load", agent.Out(2)), 5, b"va"),
        (("k32_state_load", MEMORY - 1, 2), Errors.FAULT),
    )
    other = Session(s.side, s.settings, f"{s.namespace}-other")
    await s.create("Namespace", other.namespace)
    namesake = await agent.start(other, "agent")
    s.expect(
        "state of a namesake in another namespace",
        await namesake.result("k32_state_load", 0, 0),
        Errors.NOENT,
    )
    # 16 KiB may be written at once, and each write counts 160 bytes more.
    writes = [call for n in range(1, 21) for call in (("store", 4096, n), ("k32_state_save", 4096, 1024))]
    results = [one.result for one in await pod.run(*writes)][1::2]
    s.expect("writes within the limit", results[:13], [0] * 13)
    s.expect("writes beyond it are refused", Errors.AGAIN in results)
    last = max(number for number, result in enumerate(results, 1) if result == 0)
    await pod.expect(
        "after a refused write",
        (("k32_state_load", 4096, 1024), 1024),
        (("load", 4096), last),
        (("k32_state_save", 4096, 1024), 0),
    )
    await namesake.run(("k32_state_save", "old"))
    await other.create("Checkpoint", "old", spec={"podName": "agent"})
    await pods.in_phase(other, "Checkpoint", "old", "Saved")
    await namesake.run(("k32_state_save", "new"))
    await other.delete("Pod", "agent")
    await agent.start(other, "agent", None, {NAMES.ann_restore_from: "old"})
    (loaded,) = await namesake.run(("k32_state_load", agent.Out(3)))
    s.expect("state after the restore of an older snapshot", loaded, (3, [b"new"]))
