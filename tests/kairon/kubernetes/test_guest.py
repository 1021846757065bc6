"""A real guest on an iSCSI volume with CHAP: its consoles in the dashboard, and its writes through every change."""

import os
import subprocess

import pytest
from kube32_build.rigs.fleet import BIN
from kube32_build.rigs.kubernetes import program

from tests.conftest import own_port
from tests.kairon.daemons import answers
from tests.kairon.kubernetes.dashboard import dashboard, press, shows
from tests.kairon.kubernetes.installation import CORE, KAIRON, installed

pytestmark = pytest.mark.tier("nightly")

TARGET = "iqn.2026-01.com.example:disk"
PASSWORD = "twelve, or more"


def serve_iscsi(kairon):
    """Starts tgtd and returns its portal."""
    portal, control = f"127.0.0.1:{own_port()}", ("env", f"TGT_IPC_SOCKET={kairon.folder}/tgt")
    (kairon.folder / "lun").write_bytes(bytes(32 << 20))
    kairon.start("tgtd", *control, program("tgtd"), "--foreground", "--iscsi", f"portal={portal}")

    def admin(*arguments, target=("--tid=1",)):
        return (
            subprocess.run([*control, program("tgtadm"), "--lld=iscsi", *target, *arguments]).returncode == 0
        )

    kairon.until("tgtd", lambda: admin("--op=new", "--mode=target", "-T", TARGET))
    assert admin("--op=new", "--mode=logicalunit", "--lun=1", "-b", kairon.folder / "lun")
    assert admin("--op=bind", "--mode=target", "-I", "ALL")
    assert admin("--op=new", "--mode=account", "--user=ada", f"--password={PASSWORD}", target=())
    assert admin("--op=bind", "--mode=account", "--user=ada")
    return portal


def claim_with_chap(kairon, name, password):
    login = {"node.session.auth.username": "ada", "node.session.auth.password": password}
    kairon.api(f"{CORE}/secrets", "POST", {"metadata": {"name": name}, "stringData": login})
    target = {"targetPortal": kairon.portal, "iqn": TARGET, "lun": 1}
    kairon.claim(
        name, volumeMode="Block", iscsi=target | {"chapAuthSession": True, "secretRef": {"name": name}}
    )


@pytest.fixture(scope="module")
def kairon(kernel, tmp_path_factory):
    folder = tmp_path_factory.mktemp("g")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("XDG_DATA_HOME", str(folder))
        subprocess.run([BIN / "kairon-ui", "--install-consoles"], check=True)
        with installed(folder, 42, kernel, thirdPartyCSISecretNamespace="default") as found:
            found.portal = serve_iscsi(found)
            claim_with_chap(found, "lun", PASSWORD)
            found.guest_port = own_port()
            found.machine(
                "db", "lun", network={"forwards": [{"hostPort": found.guest_port, "guestPort": 80}]}
            )
            transfers(found)
            yield found


def transfers(kairon):
    """The number of transactions that the guest has committed."""
    return answers(kairon.nodes[kairon.reach("db", "Running")["nodeName"]], kairon.guest_port)[2]


async def test_both_consoles(kairon, tmp_path):
    async with dashboard(kairon, tmp_path, "--consoles") as page:
        await press(page, "db", "console")
        await page.reads("dialog", "Connected")
        await page.call("Input.insertText", text='echo "<b>$((6*7))</b>"')
        await page.call("Input.dispatchKeyEvent", type="keyDown", key="Enter", windowsVirtualKeyCode=13)
        await page.reads(".xterm-rows", "<b>42</b>")
        await page.picture(tmp_path / "console.png")
        await shows(page, "Connected")
        await press(page, "db", "logs")
        await shows(page, "<b>42</b>")
        await press(page, "db", "vnc")
        await page.reads("dialog", "Connected")
        pixels = "document.querySelector('dialog canvas').getContext('2d').getImageData(0, 0, 400, 100).data"
        await page.until(f"{pixels}.some((value, at) => at % 4 < 3 && value > 100)")  # the firmware's text
        await page.picture(tmp_path / "vnc.png")


@pytest.mark.parametrize(
    "change",
    [
        "migrate --strategy=live",
        "migrate --strategy=cold",
        "halt",
        "stop",
    ],
)
def test_acknowledged_writes_survive(kairon, change):
    # A new database would lack this file.
    mark = os.urandom(4).hex()
    kairon.ctl("exec", "db", "--", "/bin/sh", "-c", f"echo {mark} >/data/mark")
    before = kairon.until("a transaction", lambda: transfers(kairon))
    kairon.ctl(*change.split(), "db")
    kairon.ctl("start", "db")
    assert transfers(kairon) >= before
    said = kairon.ctl("exec", "db", "--", "/bin/sh", "-c", "cat /data/mark; count --check /data/count.db")
    assert mark in said and "consistent after" in said


def test_a_wrong_chap_password_is_reported(kairon):
    claim_with_chap(kairon, "wrong", "not the password")
    kairon.machine("wrong", "wrong")
    message = kairon.reach("wrong", "Error")["message"]
    assert "Authentication failure" in message and "not the password" not in message
    kairon.api(f"{KAIRON}/machines/wrong", "DELETE")
