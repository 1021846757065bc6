"""The journey's work with boards.

Covers host/kube32/system and kube32_build/link.
"""

import json
import re
from contextlib import ExitStack

import pytest

from kube32.system.sockets import free_port
from tests.patience import PATIENCE_S
from tests.portability import journey
from tests.portability.journey import Api, eventually, readable_by_others, up
from tests.unit.build.device import images
from tests.unit.build.device.chip import Chip, Mode
from tests.unit.build.device.wires import connected

pytestmark = pytest.mark.tier("nightly")


def test_a_board_is_flashed_provisioned_and_monitored(user):
    built, lines = images.write(user.home / "firmware", app_bytes=6000), []

    def console(line):
        lines.append(line)
        status = "K32_STATUS:node=tiny\r\nK32_STATUS:version=0.1.0\r\nK32_STATUS:state=ready\r\n"
        return line and f"{status * ('STATUS' in line)}K32_OK:{line.split(':')[1]}\r\n"

    chip = Chip(firmware=console)
    chip.mode = Mode.ROM
    with connected(chip) as port:
        assert "tiny runs version" in user.types(
            "kube32-build", "flash", "devkit", "--from", built, "--port", port
        )
        assert chip.flash[0x20000:].startswith((built / "kube32.bin").read_bytes())
        assert "tiny: ready" in user.types("kube32-build", "provision", "--name", "tiny", "--port", port)
        assert any("tiny" in line for line in lines)
        assert "node=tiny" in user.types("kube32-build", "monitor", "STATUS", "--port", port)
    user.types("kube32-build", "keygen", "signing.pem")
    assert not readable_by_others(user, "signing.pem")


def test_conformance_against_a_board(user, firmware, tmp_path):
    with ExitStack() as stack:
        kubeconfig = user.kubeconfig
        if firmware:
            options = ("--control-plane", "--listen", f"127.0.0.1:{free_port()}", "--no-ingress")
            stack.enter_context(journey.k32node(firmware, tmp_path / "board", *options))
            kubeconfig = tmp_path / "board" / "kubeconfig"
        else:
            up(user, "board")
        invitation = user.types("kube32-cli", "--kubeconfig", kubeconfig, "node", "invite")
        user.types(
            "kube32-sim", *re.search(r"join \S+ --token \S+", invitation)[0].split(), "--name", "laptop"
        )
        chosen = ("kubectl/namespaces", "migration/files-and-configuration", "migration/rollback")
        options = [f"--only={name}" for name in chosen]
        user.types("kube32-cli", "--kubeconfig", kubeconfig, "conformance", "--strict", *options)


def test_a_control_plane_needs_only_its_usb_cable(user, firmware, tmp_path):
    if not firmware:
        pytest.skip("the board's end of the link is k32node, which needs Linux")
    from tests.e2e.support.linked_board import linked_board

    built = images.write(user.home / "linked", app_bytes=6000, components="control-plane")
    with linked_board(firmware, tmp_path / "board", psram_mb=2) as board, ExitStack() as stack:

        def build(*words):
            return user.types("kube32-build", *words, "--port", board.port)

        options = ("--from", built, "--name", "tiny", "--wait", str(PATIENCE_S))
        assert "Node tiny is Ready" in build("setup", "devkit", "--usb", "--control-plane", *options)
        stack.callback(build, "link", "stop", "--forget")
        stack.callback(user.removes_clusters)
        assert not readable_by_others(user, *user.home.glob(".kube32/.links/*/running.json"))
        assert "link=usb" in build("monitor", "STATUS")

        # The worker and the board connect to each other, although the cable damages bytes.
        api, board.bytes_per_fault = Api(user.kubeconfig), 4000
        invitation = re.search(r"join \S+ --token \S+", user.types("kube32-cli", "node", "invite"))[0]
        user.types("kube32-sim", *invitation.split(), "--name", "laptop")
        of_worker = "/api/v1/nodes/laptop/proxy/capacity"
        eventually(lambda: api.send(of_worker))
        board.bytes_per_fault = 0

        # The link returns after a disconnection, and after flash has borrowed the port.
        board.disconnect()
        eventually(lambda: api.send(of_worker))
        assert "tiny runs version" in build("flash", "devkit", "--from", built)
        eventually(lambda: api.send(of_worker))
        assert json.loads(build("link", "status", "--json"))[0]["state"] == "up"


def test_what_needs_linux_says_so_in_one_line(user):
    for command in ("kube32-sim up --board cardputer", "kube32-sim up --board devkit --qemu", "kairon-node"):
        said = user.types(*command.split(), code=2)
        assert "needs Linux" in said and said.count("\n") == 1, said
