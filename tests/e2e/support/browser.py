"""A real browser without a window: Debian's Chromium, driven over its DevTools protocol. Text is what a user reads."""

import asyncio
import base64
import itertools
import json
import os
import shutil
import signal
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from pathlib import Path
from typing import Any

import aiohttp
from kube32_build.system_packages import MissingPackages

from tests.patience import PATIENCE_S

PACKAGE = PROGRAM = "chromium-headless-shell"
# As root Chromium has no sandbox. /dev/shm is small in containers.
FLAGS = ("--no-sandbox", "--disable-dev-shm-usage", "--disable-gpu", "--remote-debugging-port=0")

# The protocol's errors for a script that a navigation interrupted.
_NAVIGATED = ("Inspected target navigated or closed", "Execution context was destroyed.")
# Records whether the next mouse press hits the element of a selector, and hides a miss from the page.
_CHECK_PRESS = """window.pressHit = false;
addEventListener("pointerdown", (event) => {
  window.pressHit = document.querySelector(%r)?.contains(event.target) ?? false;
  if (!window.pressHit) event.stopImmediatePropagation();
}, { capture: true, once: true })"""
CHECK_CLICK = """window.clickMissed = true;
addEventListener("click", (event) => {
  window.clickMissed = !document.querySelector(%r)?.contains(event.target);
}, { capture: true, once: true })"""
PRESS_ATTEMPTS = 10


class Navigated(Exception):
    """The page was replaced while a command ran."""


class Page:
    """One page. `until` waits for what a script finds; `click` and `drag` are a user's mouse."""

    def __init__(self, socket: aiohttp.ClientWebSocketResponse) -> None:
        self._socket = socket
        self._numbers = itertools.count(1)
        self._session = ""
        # What the page wrote to its console as an error, such as a breach of its Content-Security-Policy.
        self.errors: list[str] = []

    async def call(self, method: str, **parameters: Any) -> Any:
        """Sends a command of the protocol and returns its result."""
        number = next(self._numbers)
        session = {"sessionId": self._session} if self._session else {}
        await self._socket.send_json({"id": number, "method": method, "params": parameters, **session})
        while True:
            message = await self._socket.receive_json(timeout=PATIENCE_S)
            entry = message.get("params", {}).get("entry", {})
            if entry.get("level") == "error":
                self.errors.append(f"{entry['text']} {entry.get('url', '')}")
            if message.get("method") == "Runtime.exceptionThrown":
                self.errors.append(json.dumps(message["params"]["exceptionDetails"]))
            if message.get("id") == number:
                if message.get("error", {}).get("message") in _NAVIGATED:
                    raise Navigated(method)
                assert "error" not in message, f"{method}: {message['error']}"
                return message["result"]

    async def open(self, address: str, width: int = 1280, height: int = 800) -> None:
        """Opens a page of this size."""
        if not self._session:
            target = await self.call("Target.createTarget", url="about:blank")
            attached = await self.call("Target.attachToTarget", targetId=target["targetId"], flatten=True)
            self._session = attached["sessionId"]
            for domain in ("Page", "Runtime", "Log"):
                await self.call(f"{domain}.enable")
        await self.size(width, height)
        await self.call("Page.navigate", url=address)

    async def size(self, width: int, height: int, *, dark: bool = False) -> None:
        """Gives the window another size, and the user another taste."""
        await self.call(
            "Emulation.setDeviceMetricsOverride",
            width=width,
            height=height,
            deviceScaleFactor=1,
            mobile=False,
        )
        scheme = {"name": "prefers-color-scheme", "value": "dark" if dark else "light"}
        await self.call("Emulation.setEmulatedMedia", features=[scheme])

    async def run(self, script: str) -> Any:
        """The value of an expression in the page."""
        result = await self.call("Runtime.evaluate", expression=script, returnByValue=True, awaitPromise=True)
        assert "exceptionDetails" not in result, f"{script}: {result['exceptionDetails']}"
        return result["result"].get("value")

    async def until(self, script: str) -> Any:
        """Waits until an expression is true in the page, and returns its value."""
        for _ in range(PATIENCE_S * 20):
            with suppress(Navigated):  # a login URL redirects after it has loaded
                # An element arrives as {}.
                if (found := await self.run(script)) not in (None, False, 0, ""):
                    return found
            await asyncio.sleep(0.05)
        text = await self.run("document.body.innerText")
        raise AssertionError(f"never true: {script}\nthe page:\n{text}\nerrors: {self.errors}")

    async def reads(self, selector: str, text: str) -> None:
        """Waits until the first element of a selector shows this text."""
        await self.until(f"document.querySelector({selector!r})?.innerText.includes({text!r})")

    async def until_ready(self, selector: str) -> None:
        """Waits until an element takes input: it is not disabled, and has no pending or recent command."""
        await self.until(
            f"document.querySelector({selector!r})?.matches(':not(:disabled, [aria-busy=true])')"
        )

    async def middle(self, selector: str) -> tuple[float, float]:
        """Where the middle of an element is, once it is there and stands still."""
        box = f"JSON.stringify(document.querySelector({selector!r})?.getBoundingClientRect())"
        last = None
        while (now := await self.until(box)) != last:
            last = now
            await asyncio.sleep(0.1)
        found = json.loads(now)
        return found["x"] + found["width"] / 2, found["y"] + found["height"] / 2

    async def _mouse(self, kind: str, at: tuple[float, float]) -> None:
        button = {"button": "left", "buttons": 1, "clickCount": 1}
        await self.call("Input.dispatchMouseEvent", type=kind, x=at[0], y=at[1], **button)

    async def _press_on(self, selector: str) -> tuple[float, float]:
        """Presses the mouse button on an element and returns the position.

        A live update can move the element after it was measured, so a press that misses is repeated.
        """
        for _ in range(PRESS_ATTEMPTS):
            await self.until_ready(selector)
            at = await self.middle(selector)
            await self.run(_CHECK_PRESS % selector)
            await self._mouse("mousePressed", at)
            if await self.run("window.pressHit"):
                return at
            await self._mouse("mouseReleased", (-1, -1))  # outside the page, so that nothing is clicked
        raise AssertionError(f"the mouse cannot reach {selector}: it is covered or outside the window")

    async def click(self, selector: str) -> None:
        """Clicks on an element. A click is repeated if the element moved away between press and release."""
        for _ in range(PRESS_ATTEMPTS):
            at = await self._press_on(selector)
            await self.run(CHECK_CLICK % selector)
            await self._mouse("mouseReleased", at)
            with suppress(Navigated):
                if await self.run("window.clickMissed"):
                    continue
            return
        raise AssertionError(f"{selector} receives no click: it is disabled, or it moves")

    async def press(self, key: str, text: str = "") -> None:
        """Presses a key: its name, and what it types."""
        await self.call("Input.dispatchKeyEvent", type="keyDown", key=key, code=key, text=text)
        await self.call("Input.dispatchKeyEvent", type="keyUp", key=key, code=key)

    async def enter(self, selector: str, text: str) -> None:
        """Replaces the text of a field, and presses Enter."""
        await self.until(f"document.querySelector({selector!r})?.checkVisibility()")
        await self.until(f"document.querySelector({selector!r}).matches(':enabled')")
        await self.run(
            f"{{ const field = document.querySelector({selector!r}); field.focus(); field.select(); }}"
        )
        await self.call("Input.insertText", text=text)
        await self.press("Enter", "\r")

    async def drag(self, selector: str, onto: str) -> None:
        """Drags one element onto another."""
        begin, end = await self._press_on(selector), await self.middle(onto)
        await self._mouse("mouseMoved", ((begin[0] + end[0]) / 2, (begin[1] + end[1]) / 2))
        await self._mouse("mouseMoved", end)
        await self._mouse("mouseReleased", end)

    async def picture(self, path: Path) -> None:
        """Writes what is to be seen as a PNG."""
        shot = await self.call("Page.captureScreenshot")
        path.write_bytes(base64.b64decode(shot["data"]))


@asynccontextmanager
async def browser(folder: Path) -> AsyncIterator[Page]:
    """A browser with a new profile in `folder`; skips the test where there is none."""
    if shutil.which(PROGRAM) is None:
        raise MissingPackages([PACKAGE])
    # In a session of its own, so that its helpers end with it.
    process = await asyncio.create_subprocess_exec(
        *(PROGRAM, *FLAGS, f"--user-data-dir={folder}", "about:blank"),
        stdout=asyncio.subprocess.DEVNULL,
        stderr=asyncio.subprocess.DEVNULL,
        start_new_session=True,
    )
    try:
        listens = folder / "DevToolsActivePort"
        while not listens.exists() or len(facts := listens.read_text().split()) < 2:
            assert process.returncode is None, "the browser ended"
            await asyncio.sleep(0.05)
        address = f"ws://127.0.0.1:{facts[0]}{facts[1]}"
        async with aiohttp.ClientSession() as session, session.ws_connect(address, max_msg_size=0) as socket:
            yield Page(socket)
    finally:
        with suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        await process.wait()
