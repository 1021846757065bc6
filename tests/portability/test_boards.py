"""The journey's work with boards.

Covers host/kube32/system.
"""

import re
from contextlib import ExitStack

import pytest

from tests.portability import journey
from tests.portability.journey import free_port, readable_by_others, up
from tests.unit.device import images
from tests.unit.device.chip import Chip, Mode
from tests.unit.device.wires import connected

pytestmark = pytest.mark.nightly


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


def test_what_needs_linux_says_so_in_one_line(user):
    for command in ("kube32-sim up --board cardputer", "kube32-sim up --board devkit --qemu", "kairon-node"):
        said = user.types(*command.split(), code=2)
        assert "needs Linux" in said and said.count("\n") == 1, said
