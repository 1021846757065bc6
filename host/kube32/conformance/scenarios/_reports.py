"""What a node reports besides a pod's status: its Events, its notes in a pod's log, and its own description."""

from kube32.conformance import agent, containers
from kube32.conformance._conditions import Needs
from kube32.conformance.normalize import without
from kube32.conformance.scenario import scenario
from kube32.conformance.scenarios.peripherals import _temporary_board
from kube32.conformance.session import Session
from kube32.contract import NAMES
from kube32.contract.devices import BOOT_DRIVEN_PIN

_BOARD = Needs(
    "a node with a board's profile",
    lambda side: any(node.limits.profile.startswith("board") for node in side.schedulable[:1]),
)


@scenario(on_node=True, pods=1)
async def pod_events(s: Session) -> None:
    """Each field is compared. A repeated Event is counted, and a failed handler's log line becomes one."""
    pod = await agent.start(s, "agent")
    await pod.run(("k32_log", f"{NAMES.handler_failed_prefix}a cause"), ("k32_log", "last\n\n"))
    s.observe("log", await containers.logged(s, "agent", "last"))
    for reason in ("Created", "Started", "HandlerFailed"):
        s.observe(reason, without(await s.event("agent", reason), "metadata"))
    await pod.send(("k32_exit", 1))
    await s.until(
        "the second start",
        lambda: s.items("Event", "?fieldSelector=reason=Started"),
        lambda events: any(event["count"] == 2 for event in events),
    )


@scenario(on_node=True, pods=1, only_if=_BOARD)
async def oversized_message(s: Session) -> None:
    """Its error is that of the rate limit, so the log names the cause, once."""
    limit = s.side.schedulable[0].limits.pod_payload_bytes
    pod = await agent.start(s, "agent", grants=["IPC"], memory=max(agent.MEMORY, 2 * limit))
    await pod.run(*(("k32_publish", "news", 0, size) for size in (limit, limit + 1, limit + 2)))
    note = f"[LIMIT] a message of {limit + 1} bytes was not published: this node's limit is {limit} bytes"
    s.expect("log", await containers.logged(s, "agent", note), ["started", note])


@scenario(disruptive=True)
async def board_and_its_last_pin(s: Session) -> None:
    """The pin that the chip drives at boot is assigned only by its number."""
    b = await _temporary_board(s, "xiao-s3")
    node = await s.get("Node", b.node)
    s.observe("labels", without(node["metadata"]["labels"], "kubernetes.io/os", "kubernetes.io/arch"))
    # Every simulated node offers a card, whatever its board.
    s.observe("resources", sorted(node["status"]["allocatable"].keys() - {NAMES.resource_sd}))
    await b.start("most", " ".join(f"esp32.io/gpio-{pin}" for pin in b.layout.free if pin < BOOT_DRIVEN_PIN))
    await b.start("next", "esp32.io/gpio")
    await b.expect_pin(BOOT_DRIVEN_PIN + 1, owners=[f"{s.namespace}/next"])
    await b.expect_unschedulable("not enough free GPIO", "esp32.io/gpio")
    await b.start("last", f"esp32.io/gpio-{BOOT_DRIVEN_PIN}")
    await b.expect_pin(BOOT_DRIVEN_PIN, owners=[f"{s.namespace}/last"])
    await b.expect_unschedulable("not enough free ADC", "esp32.io/adc")
    await b.expect_unschedulable(NAMES.ann_rmt_tx, "esp32.io/rmt-tx")
