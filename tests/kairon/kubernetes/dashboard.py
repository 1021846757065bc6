"""Opens kairon-ui in Chromium."""

import json
import re
from contextlib import asynccontextmanager

from kube32_build.rigs.fleet import BIN

from tests.e2e.support.browser import browser


@asynccontextmanager
async def dashboard(kairon, folder, *flags, kubeconfig=None):
    kairon.start("ui", BIN / "kairon-ui", "--kubeconfig", kubeconfig or kairon.kubernetes.kubeconfig, *flags)
    try:
        async with browser(folder) as page:
            await page.open(
                kairon.until("its URL", lambda: re.search(r"(http\S+)\n", kairon.log("ui")))[1], height=2400
            )
            yield page
        assert "Traceback" not in kairon.log("ui")
    finally:
        kairon.kill("ui")


async def press(page, row, button, **fields):
    """Clicks a button of the row whose name starts so. With `fields`, fills in its dialog and submits it."""
    await page.until("!document.querySelector('dialog')")
    selector = f"[data-name^={row}] [data-action={button}]"
    await page.until(
        f"(button => (button?.click(), button))(document.querySelector({selector!r}))"
    )  # rows shift
    if fields:
        for name, value in fields.items():
            await page.run(f"document.querySelector('dialog [name={name}]').value = {json.dumps(value)}")
        await page.click("dialog [type=submit]")


async def shows(page, text):
    """Waits for the dialog's output, and closes it."""
    await page.reads("dialog", text)
    await page.click("[data-action=close]")
