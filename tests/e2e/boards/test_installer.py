"""The installer page in Chromium: ESP Web Tools flashes the emulated ROM loader, and k32node answers Improv."""

import json
import shutil
import subprocess

import pytest
from kube32_build.generate import partitions
from kube32_build.system_packages import MissingPackages

from kube32.boards import catalog
from kube32.boards.partition_table import TABLE_AT
from tests.conftest import BIN, node_program
from tests.e2e.support import web_serial
from tests.e2e.support.browser import browser
from tests.e2e.support.usb_board import PASSWORD, plugged_in
from tests.unit.build.device import images
from tests.unit.build.device.scripted_board import holds

MARKUP = '<img src=x onerror="alert(1)"> & </h3><script>alert(2)</script>'
DIALOG = "document.querySelector('ewt-install-dialog')?.shadowRoot"
# ESP Web Tools abandons its Improv request to the blank board, which then fails uncaught after 30 s.
UNANSWERED_PROBE = "Error fetching current state: TIMEOUT"
# It also opens the port again 100 ms after a refused write, when its own reset has not yet closed it.
EARLY_REOPENING = "The port is already open."
SETTINGS, JOURNAL = slice(0x9000, 0x9010), slice(0x6A0000, 0x6A0010)


@pytest.fixture(scope="module")
def release(tmp_path_factory):
    """Archives, and in site/ their page. One board's texts look like HTML."""
    if shutil.which("npm") is None:
        raise MissingPackages(["npm"])
    folder = tmp_path_factory.mktemp("release")
    names = ("cardputer", "devkit", "devkit-octal")
    archives = [images.archive(folder, name, seed, 100_000) for seed, name in enumerate(names)]
    described = (catalog.FOLDER / "cardputer.yaml").read_text()
    for text in (catalog.board("cardputer").name, catalog.board("cardputer").download_mode):
        described = described.replace(f": {text}\n", f": {json.dumps(MARKUP)}\n")
    (folder / "cardputer.yaml").write_text(described)
    command = [BIN / "kube32-build", "--boards", folder, "installer", "-o", folder / "site", *archives]
    subprocess.run(command, check=True)
    return folder


async def choose(page, text):
    """Clicks the dialog's entry or button with this text."""
    items = f"[...{DIALOG}?.querySelectorAll('ew-list-item, ew-text-button') ?? []]"
    await page.until(
        f"(item => item && !item.click())({items}.find(item => item.textContent.trim() === {text!r}))"
    )


async def start_installing(page, *, erase):
    """Returns the message with which it ends."""
    await choose(page, "Install kube32")
    checkbox = f"{DIALOG}.querySelector('ew-checkbox')"
    await page.until(f"!!{checkbox}")
    if erase:
        await page.run(f"{checkbox}.click()")
    await choose(page, "Next")
    await choose(page, "Install")
    return await page.until(f"{DIALOG}.querySelector('ewt-page-message')?.label")


async def install(page, *, erase):
    assert await start_installing(page, erase=erase) == "Installation complete!"
    await choose(page, "Next")


async def test_a_board_is_flashed_gets_wifi_and_keeps_its_data_at_a_second_flash(release, tmp_path):
    image = release / "unpacked/kube32-devkit"
    with plugged_in(node_program(), tmp_path / "board", psram_mb=2) as board:
        board.flash[SETTINGS] = board.flash[JOURNAL] = b"another firmware"
        async with web_serial.site(release / "site", board) as url, browser(tmp_path / "profile") as page:
            await page.open("about:blank")
            await page.call("Page.addScriptToEvaluateOnNewDocument", source=web_serial.SCRIPT)
            await page.open(f"{url}index.html")
            await page.until("document.querySelectorAll('[install-supported]').length === 3")
            assert await page.run("document.querySelector('#cardputer h3').textContent") == MARKUP
            await page.reads("#cardputer", f"If it does not connect: {MARKUP}")

            await page.click("#devkit button")
            await install(page, erase=True)
            merged = (image / "kube32-devkit.bin").read_bytes()
            assert board.flash == merged.ljust(len(board.flash), b"\xff")

            for name, value in (("ssid", "Home"), ("password", PASSWORD)):
                field = f"{DIALOG}.querySelector('[name={name}]')"
                await page.until(f"(field => field && (field.value = {value!r}))({field})")
            await choose(page, "Connect")
            await choose(page, "Continue")
            assert (board.settings / "wifi_pass").read_text() == PASSWORD

            # The board now reports the page's own version. Its slots look as after an OTA update.
            board.flash[SETTINGS] = board.flash[JOURNAL] = b"settings, state."
            board.flash[0x11000] = board.flash[0x21000] = 0
            assert not holds(board, image)
            await install(page, erase=False)
            assert holds(board, image)
            assert board.flash[SETTINGS] == board.flash[JOURNAL] == b"settings, state."

            assert not any(EARLY_REOPENING in error for error in page.errors)
            small = partitions.binary(partitions.of_board(catalog.board("generic-s3-4mb")))
            board.flash[TABLE_AT : TABLE_AT + len(small)] = small
            before = bytes(board.flash)
            assert "would lose any objects and files in: modules, journal." in await start_installing(
                page, erase=False
            )
            assert board.flash == before

            loaded = await page.run("performance.getEntriesByType('resource').map(entry => entry.name)")
            assert loaded and all(name.startswith(url) for name in loaded)
            errors = [error for error in page.errors if EARLY_REOPENING not in error]
            assert len(errors) <= 1 and all(UNANSWERED_PROBE in error for error in errors)
