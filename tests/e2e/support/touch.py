"""A phone for Chromium's Page: touch input, and control over the page's requests and its sense of time."""

import asyncio
from contextlib import asynccontextmanager
from itertools import pairwise

from tests.patience import PATIENCE_S

# It runs before the page's scripts, so it sees each click that they ignore.
_PROBE = """
window.clicks = [];
addEventListener("click", (event) => clicks.push(event.target), true);
window.commands = [];
window.gate = null;
const realFetch = fetch;
window.fetch = async (url, options = {}) => {
  if (options.method === "POST" && /^(\\?(command|start|stop)|\\/api\\/)/.test(url)) {
    commands.push(url);
    await gate;
  }
  return realFetch(url, options);
};
"""
_STEPS = 8


def element(selector):
    """The script that finds an element."""
    return f"document.querySelector({selector!r})"


class Finger:
    def __init__(self, page):
        self.page = page

    async def install(self):
        await self.page.open("about:blank")
        await self.page.call("Page.addScriptToEvaluateOnNewDocument", source=_PROBE)
        await self.page.call("Emulation.setTouchEmulationEnabled", enabled=True)

    async def open(self, address, width=390):
        await self.page.open("about:blank")
        await self.page.until("location.href === 'about:blank'")
        await self.page.open(address, width, 700)

    async def reach(self, selector):
        """Scrolls to a control, waits until it takes input, and returns its middle."""
        await self.page.until(f"{element(selector)}?.checkVisibility()")
        await self.page.run(f"{element(selector)}.scrollIntoView({{block: 'center'}})")
        await self.page.until_ready(selector)
        return await self.page.middle(selector)

    async def _touch(self, kind, *points):
        touches = [{"x": x, "y": y} for x, y in points]
        await self.page.call("Input.dispatchTouchEvent", type=kind, touchPoints=touches)

    async def tap_at(self, point):
        """On a busy machine, a tap can become a long press. That makes no click, so it is repeated."""
        before = await self.page.run("clicks.length")
        for _ in range(PATIENCE_S // 3):
            await self._touch("touchStart", point)
            await self._touch("touchEnd")
            for _ in range(60):
                if await self.page.run("clicks.length") > before:
                    return
                await asyncio.sleep(0.05)
        raise AssertionError(f"a tap at {point} makes no click")

    async def tap(self, selector):
        """Returns where it has tapped."""
        point = await self.reach(selector)
        await self.tap_at(point)
        assert await self.page.run(f"{element(selector)}?.contains(clicks.at(-1)) ?? true")
        return point

    async def swipe(self, *points):
        """Moves through the points in small steps, and lifts."""
        await self._touch("touchStart", points[0])
        for (x, y), (next_x, next_y) in pairwise(points):
            for step in range(1, _STEPS + 1):
                share = step / _STEPS
                await self._touch("touchMove", (x + (next_x - x) * share, y + (next_y - y) * share))
        await self._touch("touchEnd")

    async def commands(self):
        """How many commands the page has sent or holds. It reads a Blob before it sends one, so this does too."""
        await self.page.run("new Blob(['a']).text().then(() => new Promise((go) => setTimeout(go, 100)))")
        return await self.page.run("commands.length")

    @asynccontextmanager
    async def in_one_moment(self):
        """Stops the clock with which the page tells a second tap, so that a slow machine taps as fast as a user."""
        await self.page.run("{ const now = performance.now(); performance.now = () => now; }")
        try:
            yield
        finally:
            await self.page.run("delete performance.now")

    @asynccontextmanager
    async def holding_commands(self):
        """The network delivers the page's commands only when this ends."""
        await self.page.run("void (gate = new Promise((open) => (window.openGate = open)))")
        try:
            yield
        finally:
            await self.page.run("openGate()")
