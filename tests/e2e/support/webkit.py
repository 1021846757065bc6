"""WebKitGTK, which has the engine of Safari, driven over WebDriver on a virtual display."""

import asyncio
import base64
import os
import shutil
import signal
from contextlib import AsyncExitStack, asynccontextmanager, suppress

import aiohttp
from kube32_build.system_packages import MissingPackages

from tests.conftest import own_port
from tests.e2e.support.browser import CHECK_CLICK, PRESS_ATTEMPTS, Navigated, Page
from tests.patience import PATIENCE_S

PROGRAMS = {"WebKitWebDriver": "webkit2gtk-driver", "Xvfb": "xvfb"}
ELEMENT = "element-6066-11e4-a52e-4f735466cecf"  # the key of an element's ID in WebDriver
ENTER = "\ue007"


class WebKitPage:
    """It has the methods of Chromium's Page that the tests of both engines use."""

    until, until_ready, reads = Page.until, Page.until_ready, Page.reads

    def __init__(self, http, url):
        self._http, self._url, self.errors = http, url, []

    async def call(self, method, path, **body):
        async with self._http.request(
            method, self._url + path, json=body if method == "POST" else None
        ) as response:
            value = (await response.json())["value"]
        if not response.ok and "unload" in value["message"]:
            raise Navigated(path)
        assert response.ok, f"{path}: {value}"
        return value

    async def start(self):
        for _ in range(PATIENCE_S * 10):
            with suppress(aiohttp.ClientConnectionError):
                await self.call("GET", "/status")
                break
            await asyncio.sleep(0.1)
        self._url += f"/session/{(await self.call('POST', '/session', capabilities={}))['sessionId']}"

    async def open(self, address, width, height):
        await self.call("POST", "/window/rect", width=width, height=height)
        await self.call("POST", "/url", url=address)
        # The browser's toolbar keeps its window wider than a phone.
        await self.run(f"document.documentElement.style.width = '{width}px'")

    async def run(self, script):
        return await self.call("POST", "/execute/sync", script=f"return ({script})", args=[])

    async def _element(self, selector):
        await self.until_ready(selector)
        return (
            f"/element/{(await self.call('POST', '/element', using='css selector', value=selector))[ELEMENT]}"
        )

    async def click(self, selector):
        """A click is repeated if it missed, because a page disables its controls while its values are old."""
        for _ in range(PRESS_ATTEMPTS):
            element = await self._element(selector)
            await self.call("POST", "/execute/sync", script=CHECK_CLICK % selector, args=[])
            await self.call("POST", f"{element}/click")
            with suppress(Navigated):
                if await self.run("window.clickMissed"):
                    await asyncio.sleep(0.1)  # a page ignores a second click in the same place for a moment
                    continue
            return
        raise AssertionError(f"{selector} receives no click: it is disabled, or it moves")

    async def enter(self, selector, text):
        await self.until(f"document.querySelector({selector!r})?.checkVisibility()")
        await self.click(selector)
        await self.run(f"document.querySelector({selector!r}).select()")
        await self.call("POST", f"{await self._element(selector)}/value", text=text + ENTER)

    async def picture(self, path):
        path.write_bytes(base64.b64decode(await self.call("GET", "/screenshot")))


@asynccontextmanager
async def running(*words, **options):
    """In a session of its own, so that its helpers end with it."""
    process = await asyncio.create_subprocess_exec(
        *words, stderr=asyncio.subprocess.DEVNULL, start_new_session=True, **options
    )
    try:
        yield process
    finally:
        with suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGTERM)
        await process.wait()


@asynccontextmanager
async def webkit(folder, *, dark=False):
    """A browser whose files are in `folder`; skips the test where there is none."""
    if missing := [package for program, package in PROGRAMS.items() if not shutil.which(program)]:
        raise MissingPackages(missing)
    folder.mkdir()
    async with AsyncExitStack() as stack:
        screen = ("Xvfb", "-displayfd", "1", "-nolisten", "tcp", "-screen", "0", "1400x2600x24")
        display = await stack.enter_async_context(running(*screen, stdout=asyncio.subprocess.PIPE))
        environment = {
            "PATH": os.environ["PATH"],
            "HOME": str(folder),
            "DISPLAY": f":{int(await display.stdout.readline())}",
            "GTK_THEME": "Adwaita:dark" if dark else "Adwaita",
            "DBUS_SESSION_BUS_ADDRESS": "disabled:",
            "NO_AT_BRIDGE": "1",
            "WEBKIT_DISABLE_COMPOSITING_MODE": "1",
        }
        port = own_port()
        driver = running(
            "WebKitWebDriver", f"--port={port}", env=environment, stdout=asyncio.subprocess.DEVNULL
        )
        await stack.enter_async_context(driver)
        page = WebKitPage(
            await stack.enter_async_context(aiohttp.ClientSession()), f"http://127.0.0.1:{port}"
        )
        await page.start()
        yield page
