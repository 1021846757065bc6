"""What only the firmware has: OTA updates, a worker's console, and nodes without TLS.

They need KUBE32_K32NODE, for a temporary worker. The simulator has no counterpart, so only expectations count.
"""

import asyncio
import hashlib
import hmac
from collections.abc import Awaitable, Callable
from contextlib import closing, suppress
from functools import wraps
from pathlib import Path
from socket import create_server
from typing import Any

from kube32.conformance import agent, containers, pods, raw, workers
from kube32.conformance.agent import Errors
from kube32.conformance.board import Bench
from kube32.conformance.errors import Skipped
from kube32.conformance.listeners import Listener
from kube32.conformance.remote_calls import BUFFER
from kube32.conformance.scenario import scenario
from kube32.conformance.session import OCTETS, Session
from kube32.conformance.side import Node
from kube32.conformance.simulator import SIMULATOR
from kube32.contract import NAMES, limits_for
from kube32.model.objects import annotation, condition
from kube32.net.hosts import is_loopback
from kube32.system.loop import open_unix_connection


def _tested_only(steps: Callable[[Session], Awaitable[None]]) -> Callable[[Session], Awaitable[None]]:
    @wraps(steps)
    async def run(s: Session) -> None:
        if s.side.label == "tested":
            if tuple(s.side.worker_program) == SIMULATOR:
                raise Skipped("needs KUBE32_K32NODE, the path of a k32node")
            await steps(s)
            s.observations.clear()  # shared steps record some, which the reference lacks

    return run


def _digest(image: bytes) -> str:
    return hashlib.sha256(image).hexdigest()


@scenario(disruptive=True, may_skip=True)
@_tested_only
async def update(s: Session) -> None:
    """An image that does not start is rolled back, a good one is verified, and pods keep their state in both cases."""
    worker = await workers.join(s, program=["env", "KUBE32_TRIAL_MS=2000 600000", *s.side.worker_program])
    path = s.path("Node", worker.name, "proxy/firmware")
    good = await asyncio.to_thread(Path(s.side.worker_program[-1]).read_bytes)
    broken = good[:5000]
    await pods.run_pod(s, "probe", **workers.only_on(worker.name))

    async def send(image: bytes, code: int, message: str, query: str = "") -> None:
        response = await s.send("PUT", f"{path}?{query or f'sha256={_digest(image)}'}", image, OCTETS)
        s.expect(
            f"response with {message!r}: {response}",
            (response.code, message in response.data.decode()),
            (code, True),
        )

    async def reports(reason: str, count: int) -> Any:
        node = await s.wait(
            "Node",
            worker.name,
            f"to report {reason}",
            lambda found: (condition(found, NAMES.condition_firmware) or {})["reason"] == reason,
        )
        await s.until(
            "the pod", lambda: s.send("GET", s.path("Pod", "probe", "proxy/state")), lambda r: r.code == 200
        )
        s.expect(f"request count after {reason}", (await pods.probe(s, "probe")).counter, count)
        return node

    async def event(reason: str, message: str) -> None:
        query = f"/api/v1/events?fieldSelector=involvedObject.name={worker.name},reason={reason}"
        found = await s.until(f"the Event {reason}", lambda: s.call("GET", query), lambda got: got["items"])
        s.expect(
            f"{found['items'][0]['message']!r} contains {message!r}", message in found["items"][0]["message"]
        )

    await send(broken, 400, "instead of 0000", f"sha256={'0' * 64}")
    await send(b"\xe9" + broken, 400, "the image is for a chip")
    restart = f"sha256={_digest(broken)}&restart={s.namespace}/probe,{s.namespace}/absent"
    await send(broken, 400, f"cannot restart pod {s.namespace}/absent", restart)
    hold = f"{pods.kubelet_path(s, 'checkpoint', 'probe', worker.name)}?leave=frozen&checkpoint=move&uid=1"
    await s.call("POST", hold)
    await send(broken, 409, "pod probe is migrating")
    await s.send("POST", pods.kubelet_path(s, "thaw", "probe", worker.name))
    await reports("UpToDate", 1)
    # An upload that stalls blocks others, until its connection ends.
    head = f"PUT {path}?sha256={_digest(good)} HTTP/1.1"
    stalled = asyncio.ensure_future(
        raw.raw_status(s, head, f"Content-Length: {len(good)}\r\n", good[:50_000])
    )
    s.cleanup.callback(stalled.cancel)
    part = worker.process.folder / "firmware"
    await s.until("the start of the upload", lambda: asyncio.to_thread(lambda: list(part.glob("*.part"))))
    await send(broken, 409, "already receiving an update", f"sha256={'0' * 64}")
    stalled.cancel()
    other = f"{path}?sha256={'0' * 64}"
    await s.until(
        "the end of the upload", lambda: s.send("PUT", other, broken, OCTETS), lambda r: r.code == 400
    )

    await send(broken, 200, '"slot"', f"sha256={_digest(broken)}&version=not+a+word")
    node = await reports("RolledBack", 2)
    s.expect(
        "the failed image",
        (annotation(node, NAMES.ann_firmware_failed) or "").partition(".")[0],
        _digest(broken),
    )
    await event("FirmwareRolledBack", "Firmware ? was rolled back")

    good += b"another digest"
    await send(good, 200, '"slot"', f"sha256={_digest(good)}&version=v9")
    await event("FirmwareUpdated", "is verified")
    node = await reports("UpToDate", 3)
    marks = [annotation(node, name) or "" for name in (NAMES.ann_firmware_sha256, NAMES.ann_firmware_failed)]
    s.expect("the running and the failed image", marks, [_digest(good), ""])
    s.expect("the node stays schedulable", node["spec"].get("unschedulable"), None)


@scenario(disruptive=True, may_skip=True)
@_tested_only
async def removed_card(s: Session) -> None:
    """Without its microSD card a node withdraws its storage, also after a restart, until the card is back."""
    worker = await workers.join(s, "--hardware", "cardputer", profile="board")
    volumes = [{"name": "sd", "csi": {"driver": NAMES.volume_driver_sd}}]
    mounts = {"volumeMounts": [{"name": "sd", "mountPath": "/sd", "subPath": "./logs"}]}
    pod = await agent.start(s, "agent", mounts, grants=["SD"], volumes=volumes, nodeName=worker.name)
    append = (
        ("k32_fs_open", "/sd/log", 0x441),
        ("k32_fs_write", 0, "x"),
        ("k32_fs_size", 0),
        ("k32_fs_close", 0),
    )

    async def appended() -> list[int]:
        return [one.result for one in await pod.run(("k32_need", "sd"), *append)]

    async def offers(has_card: bool) -> None:
        def holds(node: Any) -> bool:
            shown = annotation(node, NAMES.ann_storage), NAMES.resource_sd in node["status"]["capacity"]
            return shown == (str(has_card).lower(), has_card)

        await s.wait("Node", worker.name, f"to {'offer' if has_card else 'withdraw'} its storage", holds)

    s.expect("first append", await appended(), [0, 0, 1, 1, 0])
    card = worker.process.folder / "card"
    s.expect("the file on the card", (card / "sd/logs/log").read_bytes(), b"x")
    pulled = card.rename(s.folder / "pulled")
    s.expect("open without the card", (await appended())[1], Errors.IO)
    await s.until("the card to be missed", appended, lambda results: results[0] == Errors.NODEV)
    s.expect("blob without the card", await pod.result("k32_blob_open", "a"), Errors.NODEV)
    s.expect(
        "storage without the card",
        (await s.send("GET", s.path("Node", worker.name, "proxy/storage"))).code,
        503,
    )
    await pods.create_pod(s, "late", container=mounts, volumes=volumes, nodeName=worker.name)
    await containers.until(
        s, "late", "to wait", lambda one: "needs node storage" in one["state"]["waiting"]["message"]
    )
    await s.delete("Pod", "late")
    await offers(False)
    await worker.shut_down()
    await worker.start()
    s.expect("a restart creates no card", card.exists(), False)
    await offers(False)
    pulled.rename(card)
    await offers(True)
    await s.patch("Pod", "agent", metadata={"annotations": {"changed": "true"}})
    await s.until("the pod to resume", pod.get, lambda response: response.code == 200)
    s.expect(
        "append with the card",
        await s.until("the card", appended, lambda results: results[1] == 0),
        [0, 0, 1, 2, 0],
    )


@scenario(disruptive=True, may_skip=True)
@_tested_only
async def board_without_psram(s: Session) -> None:
    """It limits TLS records and connections of strangers, and runs cached code only if it equals a translation."""
    worker = await workers.join(s, profile="board")
    address = (await s.get("Node", worker.name))["status"]["addresses"][0]["address"]

    async def is_closed_early(source: str, data: bytes) -> bool:
        """That is, before the timeout of its handshake."""
        reader, writer = await asyncio.open_connection(
            address, worker.facts["kubeletPort"], local_addr=(source, 0)
        )
        with closing(writer), suppress(TimeoutError):
            writer.write(data)
            with suppress(ConnectionError):
                await asyncio.wait_for(reader.read(), s.side.limits.api_handshake_ms / 1000 - 2)
            return True
        return False

    await workers.expect_mutual_tls(s, worker)
    s.expect("a record of 4 KiB", await is_closed_early(address, b"\x16\x03\x03\x10\x00"))
    if is_loopback(address):
        strangers = [asyncio.ensure_future(is_closed_early("127.0.0.2", b"")) for _ in range(6)]
        s.expect("too many strangers", await next(asyncio.as_completed(strangers)))
        for stranger in strangers:
            stranger.cancel()

    pod = await agent.start(s, "agent", nodeName=worker.name)
    await worker.cut_power()
    (cached,) = (worker.process.folder / "code").iterdir()
    code = cached.read_bytes()
    cached.write_bytes(b"\xff" * len(code))
    await worker.start()
    await containers.restarted(s, "agent")
    s.expect(
        "result and code after a forged cache",
        (await pod.result("divide", 6, 3), cached.read_bytes() == code),
        (2, True),
    )


@scenario(disruptive=True, may_skip=True)
@_tested_only
async def console(s: Session) -> None:
    socket = s.settings.folder / f"{s.namespace.rpartition('-')[2]}.tty"  # a socket's path is short
    worker = await workers.join(s, "--ephemeral", "--console", str(socket))
    await pods.run_pod(s, "probe", nodeName=worker.name)
    await pods.run_pod(s, "endless", module="endless", nodeName=worker.name)
    await pods.create_pod(s, "waiting", container={"image": s.namespace}, nodeName=worker.name)
    await containers.until(s, "waiting", "to back off", lambda one: "message" in one["state"]["waiting"])
    reader, writer = await open_unix_connection(socket)

    async def facts(command: str) -> dict[str, str]:
        writer.write(f"K32_CMD:{command}\r".encode())
        text = await asyncio.wait_for(reader.readuntil(f"K32_OK:{command}".encode()), s.settings.timeout_s)
        rows = (line.partition(":")[2].partition("=") for line in text.decode().split("\r\n") if "=" in line)
        return {name.removeprefix(f"{s.namespace}/"): value for name, _, value in rows}

    with closing(writer):
        status, tasks, pool = await facts("STATUS"), await facts("TASKS"), await facts("POOL")
        s.expect(
            "STATUS",
            [status[key] for key in ("node", "role", "pods", "tls")],
            [worker.name, "worker", "3", "on"],
        )
        states = [tasks[name].split(" ")[0] for name in ("probe", "endless", "waiting")]
        s.expect(
            f"TASKS {states}",
            states[0] in ("idle", "k32_tick") and states[1:] == ["_start", "ImagePullBackOff"],
        )
        s.expect("POOL", [pool[key] for key in ("probe", "waiting", "usedBytes")], ["4096", "0", "8192"])
        s.expect("STORE", await facts("STORE"), {"journal": "none, this node stores no objects"})
        s.expect("HEAP", int((await facts("HEAP"))["usedBytes"]) >= 0)
        s.expect("NET", (await facts("NET"))["requestsWaiting"], "0")


@scenario(disruptive=True, may_skip=True)
@_tested_only
async def plaintext_node(s: Session) -> None:
    """Whoever observes its traffic can use its kubelet, but cannot give it firmware or repeat an old request."""
    worker = await workers.join(s, "--ephemeral", plaintext=True)
    address = (await s.get("Node", worker.name))["status"]["addresses"][0]["address"]
    kubelet = Listener(s, address, worker.facts["kubeletPort"])
    heard, _, key = worker.token.encode().partition(b".")
    proof = f"Authorization: Bearer {hmac.digest(heard, b'kubelet', 'sha256').hex()}\r\n"
    for headers, code in (("", 403), (f"Authorization: Bearer {heard.decode()}\r\n", 403), (proof, 200)):
        s.expect("HTTP status of the kubelet", (await kubelet.ask("/pods", headers=headers)).code, code)

    path = f"/firmware?sha256={_digest(b'hello')}"
    # With the right key an image gets as far as its first bytes, but only once.
    for secret, codes in ((heard, [403]), (b"", [403]), (key, [400, 403])):
        challenge = (await kubelet.ask("/firmware", headers=proof)).body["challenge"]
        signature = hmac.digest(secret, f"{challenge}\n{_digest(b'hello')}".encode(), "sha256").hex()
        headers = f"{proof}{NAMES.header_signature}: {signature}\r\n"
        found = [(await kubelet.ask(path, "", "PUT", headers, b"hello")).code for _ in codes]
        s.expect("HTTP status of an update", found, codes)
    response = await s.send("PUT", s.path("Node", worker.name, f"proxy{path}"), b"hello", OCTETS)
    s.expect(f"the API server signs an update: {response}", "not a firmware image" in str(response))

    pod = await agent.start(
        s, "agent", None, agent.topics("news"), grants=["SERVICE_CALL"], nodeName=worker.name
    )
    own = f"https://kubernetes.default{s.path('Pod', 'agent')}"
    s.expect("its pods have no token", (await pod.ask(own)).result, 403)
    s.expect("HTTPS to a Service", (await pod.ask("https://absent/")).result, Errors.NOTSUP)
    query = f"/api/v1/events?fieldSelector=involvedObject.name={worker.name},reason=PlaintextEgress"
    found = (await s.until("the warning", lambda: s.call("GET", query), lambda got: got["items"]))["items"]
    s.expect("it is recorded once", [event["count"] for event in found], [1])

    async def deliver(endpoint: str, generation: int) -> tuple[int, int]:
        headers = f"{proof}{NAMES.header_generation}: {generation}\r\n"
        response = await kubelet.ask(endpoint, "", "POST", headers, f"{generation}".encode())
        return response.code, int(response.headers.get(NAMES.header_generation, 0))

    request, event = f"/proxy/{s.namespace}/agent/", f"/events/{s.namespace}/news"
    code, least = await deliver(request, 0)
    s.expect("a sender without a generation gets a new one", (code, least > 0), (503, True))
    results = [await deliver(endpoint, least + more) for more in (0, 2, 1) for endpoint in (request, event)]
    s.expect("generations", results, [(200, 0)] * 4 + [(503, least + 2)] * 2)
    await deliver(event, least + 3)
    delivered = (await containers.logged(s, "agent", f"news{least + 3}"))[-3:]
    s.expect("delivered events", delivered, [f"news{least + more}" for more in (0, 2, 3)])


@scenario(disruptive=True, may_skip=True)
@_tested_only
async def crash_report(s: Session) -> None:
    """A stored crash becomes an Event, and is then marked as reported."""
    settings = s.folder / s.namespace / "settings"
    settings.mkdir(parents=True)
    (settings / "crash").write_text("LoadProhibited")
    (settings / "crash_is_new").write_text("true")
    worker = await workers.join(s)
    await s.until(
        "the report", lambda: asyncio.to_thread((settings / "crash_is_new").exists), lambda is_new: not is_new
    )
    query = f"/api/v1/events?fieldSelector=involvedObject.name={worker.name},reason=FirmwareCrashed"
    messages = {event["message"] for event in (await s.call("GET", query))["items"]}
    s.expect("Events", messages, {"The firmware crashed: LoadProhibited"})


@scenario(disruptive=True, may_skip=True)
@_tested_only
async def outputs_after_a_power_cut(s: Session) -> None:
    """A save beyond the burst reaches the flash later, and a strip that was lit is turned off at the boot."""
    worker = await workers.join(s, "--hardware", "devkit")
    b = Bench(s, Node(await s.get("Node", worker.name), {}))
    await b.start("a", "esp32.io/gpio-1 esp32.io/gpio-2 esp32.io/strip")
    await b.expect(3, "a", "k32_strip_write", 2, BUFFER, 3, 0, data=b"abc")
    for value in range(1, 25):
        await b.expect(0, "a", "k32_gpio_save", 1, value)
    await b.expect(24, "a", "k32_gpio_load", 1)
    saved = worker.process.folder / "outputs/1"
    await s.until("the write", lambda: asyncio.to_thread(saved.read_text), lambda text: text.endswith(" 24"))
    await worker.cut_power()
    await worker.start()
    await containers.restarted(s, "a")
    await s.until(
        "the strip to be turned off",
        lambda: s.send("GET", s.path("Node", worker.name, "proxy/hardware")),
        lambda got: got.code == 200 and set(got.body["strips"]["2"]["colors"]) == {"0"},
    )
    await b.expect(24, "a", "k32_gpio_load", 1)


@scenario(disruptive=True, may_skip=True)
@_tested_only
async def node_without_storage(s: Session) -> None:
    """It refuses files, and reports a NodePort that it cannot open."""
    worker = await workers.join(s, "--ephemeral")
    kubelet = s.path("Node", worker.name, "proxy")
    s.expect("HTTP status of its storage", (await s.send("GET", f"{kubelet}/storage")).code, 503)
    address = (await s.get("Node", worker.name))["status"]["addresses"][0]["address"]
    with create_server((address, 0)) as taken:
        number = taken.getsockname()[1]
        ports = [{"port": 80, "nodePort": number, "endpoints": []}]
        table = {"services": [{"namespace": s.namespace, "name": "web", "ports": ports}]}
        reply = await s.call("PUT", f"{kubelet}/routes", table)
    s.expect("ports that are taken", list(reply["nodePorts"]["taken"]), [str(number)])


@scenario(disruptive=True, may_skip=True)
@_tested_only
async def oversized_module_on_the_card(s: Session) -> None:
    worker = await workers.join(s, "--hardware", "cardputer", profile="board")
    limit = limits_for("board").module_bytes
    images = worker.process.folder / "card/kube32/images"
    images.mkdir(parents=True, exist_ok=True)
    (images / "large-v1.wasm").write_bytes(bytes(limit + 1))
    await pods.create_pod(
        s, "large", container={"image": f"{NAMES.image_stored}large:v1"}, nodeName=worker.name
    )
    await containers.waiting(s, "large", "CreateContainerConfigError", f"the limit is {limit}")
