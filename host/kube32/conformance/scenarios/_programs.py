"""A project's program stays with its home node, and a running Python program migrates."""

import asyncio

from kube32.conformance import nodes, pods, workers
from kube32.conformance.helpers import logs, migrate, request
from kube32.conformance.scenario import scenario
from kube32.conformance.scenarios._python_devices import _packed, _runtime_image
from kube32.conformance.scenarios.drain import _eviction
from kube32.conformance.scenarios.saved_state import _pod_of, _state
from kube32.conformance.session import Session
from kube32.contract import NAMES, text
from kube32.formats import k32s
from kube32.model import python_pods
from kube32.model.footprint import ANY_NODE
from kube32.model.objects import Obj, annotation, name_of, node_of, uid_of

_COUNTER = """
import time
from kube32 import route, state
seen, rounds = [], 0
@route("/")
def index(request):
    seen.append(len(seen))
    state.save(state.load(0) + 1)
    return [seen, state.load()]
@route("/rounds")
def progress(request):
    return [rounds]
while True:
    rounds += 1
    time.sleep(0.1)
"""
_CALLER = """
import requests
from kube32 import route
replies = []
@route("/")
def index(request):
    print("calling", len(replies))
    replies.append(requests.get("http://slow/", timeout=30).text)
    return replies
"""
# It takes most of the freeze timeout.
_SLOW = """
import time
from kube32 import route
@route("/")
def index(request):
    time.sleep(7)
    return "late"
"""


async def _deploy(s: Session, home: str) -> str:
    """Returns the pod of a program that has saved the number 1."""
    template = await pods.template(s, "program", module="saver", nodeName=home)
    spec = {"selector": {"matchLabels": {"app": "program"}}, "template": template}
    await s.create("Deployment", "program", metadata={"labels": {NAMES.label_project: "program"}}, spec=spec)
    pod = await _pod_of(s, "program")
    await _state(s, pod, "POST")
    entry = f"{NAMES.saved_state_prefix}{s.namespace}/deployments/program/0"
    await s.wait("Node", home, f"to list {entry}", lambda node: entry in node["status"]["volumesInUse"])
    return pod


async def _expect_program(s: Session, step: str, pod: str, node: str, number: int) -> None:
    """Checks its node and its saved number, which it then increments."""
    s.expect(f"{step}: on the expected node", node_of(await pods.ready(s, pod)) == node)
    state = await s.until("the program to respond", lambda: _state(s, pod))
    s.expect(f"{step}: saved state", state, (4, number))
    await _state(s, pod, "POST")


@scenario("Deployment", nodes=2, pods=2, disruptive=True)
async def returns_after_a_drain(s: Session) -> None:
    """It brings along what it saved while it was away."""
    home = s.nodes[1]
    pod = await _deploy(s, home)
    await nodes.restore_afterwards(s, home)
    await s.patch("Node", home, spec={"unschedulable": True})
    await s.call("POST", s.path("Pod", pod, "eviction"), _eviction(pod))
    eviction = await pods.triggered(s, "eviction", "Completed")
    await _expect_program(s, "drained", pod, eviction["status"]["targetNode"], 1)
    s.expect("why it is away", annotation(await s.get("Pod", pod), NAMES.ann_away), "displaced")
    await s.patch("Node", home, spec={"unschedulable": None})
    await pods.triggered(s, "return", "Completed")
    await _expect_program(s, "uncordoned", pod, home, 2)


@scenario("Deployment", nodes=2, pods=2)
async def starts_with_its_newest_state(s: Session) -> None:
    """After a deletion, a rollout to another node, and its rollback."""
    other, home = s.nodes[:2]
    pod = await _deploy(s, home)
    s.expect("why it is away", annotation(await migrate(s, pod, other), NAMES.ann_away), "moved")
    await _expect_program(s, "moved", pod, other, 1)
    await s.delete("Pod", pod)
    pod = await _pod_of(s, "program", pod)
    await _expect_program(s, "deleted", pod, home, 2)
    for step, node, number in (("rolled out", other, 3), ("rolled back", home, 4)):
        await s.patch("Deployment", "program", spec={"template": {"spec": {"nodeName": node}}})
        pod = await _pod_of(s, "program", pod)
        await _expect_program(s, step, pod, node, number)


@scenario("Deployment", pods=1, disruptive=True, may_skip=True)
async def stays_through_a_restart(s: Session) -> None:
    worker = await workers.join(s)
    pod = await _deploy(s, worker.name)
    uid = uid_of(await s.get("Pod", pod))
    await worker.shut_down()
    await worker.start()
    await _expect_program(s, "restarted", pod, worker.name, 1)
    s.expect("it is the same pod", uid_of(await s.get("Pod", pod)) == uid)
    await s.delete("Deployment", "program")
    await s.gone("Pod", pod)


async def _run_python(s: Session, name: str, source: str, image: str, node: str) -> None:
    container: Obj = {"name": "main", "image": image, "resources": {"limits": {"memory": "64Ki"}}}
    container["securityContext"] = {"capabilities": {"add": ["SERVICE_CALL"]}}
    spec = {"nodeName": node, "containers": [container], "terminationGracePeriodSeconds": 1}
    python_pods.mount_program(spec, container)
    annotations = {NAMES.ann_python_code: _packed(source), NAMES.ann_tick_interval: python_pods.TICK}
    await s.create("Pod", name, metadata={"labels": {"app": name}, "annotations": annotations}, spec=spec)
    await pods.ready(s, name)


async def _await_next_round(s: Session) -> None:
    async def rounds() -> int:
        response = await request(s, "counter", "/rounds")
        return int(response.body[0]) if response.code == 200 else 0

    before = await rounds()
    await s.until("the main loop to continue", rounds, lambda now: now > before)


@scenario(nodes=2, pods=2)
async def python_migrates(s: Session) -> None:
    """Its heap, its saved state and its main loop survive a migration in each direction."""
    await _run_python(s, "counter", _COUNTER, await _runtime_image(s), s.nodes[0])
    await _await_next_round(s)
    await request(s, "counter")
    for count, node in ((2, s.nodes[1]), (3, s.nodes[0])):
        await migrate(s, "counter", node)
        s.expect(f"response {count}", (await request(s, "counter")).body, [list(range(count)), count])
        await _await_next_round(s)


async def _migrate_during_call(s: Session, node: str, number: int) -> None:
    call = asyncio.ensure_future(request(s, "caller"))
    s.cleanup.callback(call.cancel)
    await s.until("the call to begin", lambda: logs(s, "caller"), lambda log: f"calling {number}" in log)
    await migrate(s, "caller", node)
    s.expect(f"replies after call {number}", (await call).body, ["late"] * (number + 1))


@scenario("Service", nodes=2, pods=3)
async def python_migrates_during_a_slow_call(s: Session) -> None:
    """The migration waits for the response, on each kind of node."""
    larger, smaller = sorted(s.side.schedulable, key=lambda node: -node.free_pods)[:2]
    image = await _runtime_image(s)
    await s.create("Service", "slow", spec={"selector": {"app": "slow"}, "ports": [{"port": 80}]})
    await _run_python(s, "slow", _SLOW, image, larger.name)
    await _run_python(s, "caller", _CALLER, image, smaller.name)
    for number, node in enumerate((larger, smaller)):
        await _migrate_during_call(s, node.name, number)


@scenario(pods=1, disruptive=True, may_skip=True)
async def last_checkpoint(s: Session) -> None:
    """A stopping home takes one more periodic checkpoint, or logs that the control plane was too slow for it."""
    worker = await workers.join(s)
    pod = await pods.template(s, "probe", nodeName=worker.name)
    pod["metadata"]["labels"][NAMES.label_project] = "probe"
    pod["metadata"]["annotations"] = {NAMES.ann_pinned_to: worker.name, NAMES.ann_checkpoint_interval: "1h"}
    await s.create("Pod", "probe", **pod)
    await pods.triggered(s, "periodic", "Saved")
    count = await workers.count(s, "probe")
    await worker.shut_down()

    async def saved_counts() -> list[int]:
        paths = [s.path("Checkpoint", name_of(one), "data") for one in await s.items("Checkpoint")]
        found = [await s.send("GET", path) for path in paths]
        return [
            pods.state_in(k32s.decode(one.data, limits=ANY_NODE)).counter for one in found if one.code == 200
        ]

    if text.statuses.no_last_checkpoint(pod=f"{s.namespace}/probe") not in worker.log:
        await s.until("a checkpoint with the last request", saved_counts, lambda counts: count in counts)
