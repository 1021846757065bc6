"""Kairon's messages name the real cause, and their remedies work."""

import shlex
import socket
from unittest.mock import AsyncMock

import pytest

from kairon.ctl import install
from kairon.ctl.cluster import Cluster
from kairon.ctl.errors import CtlError
from kairon.kinds.health import Health
from kairon.node.runtime import Record, Runtime

pytestmark = pytest.mark.tier("medium")


async def test_install_reports_crds_that_are_never_established(world, monkeypatch):
    monkeypatch.setattr(install, "is_true", lambda obj, condition: False)
    monkeypatch.setattr(install, "_SERVED_S", 0.2)
    with pytest.raises(CtlError, match=r"CRDs did not become Established.*kubectl describe crds"):
        await install.install(Cluster(world.client, "default"))


def test_the_suggested_curl_command_reads_the_token_without_logging_it(tmp_path):
    token = tmp_path / "runtime token"
    token.write_text("secret")
    command = Runtime("http://127.0.0.1:1", token).command("DELETE", Record(id="7"))
    assert f'-H "Authorization: Bearer $(cat {shlex.quote(str(token))})"' in command
    assert "secret" not in command


@pytest.mark.parametrize("channel", ["enabled", "console"])
async def test_a_guest_agent_change_is_reported_as_pending(world, channel):
    await world.control()
    await world.node("a")
    await world.machine("web")
    await world.reach("web", "Running")
    await world.change("web", guestAgent={channel: True})
    await world.until(lambda: world.seen("web")["status"]["message"])
    assert world.seen("web")["status"]["message"].startswith("the change to spec.guestAgent takes effect")
    for power in ("Stopped", "Running"):
        await world.power("web", power)
        await world.reach("web", power)
    assert world.seen("web")["status"]["message"] == ""


async def test_a_health_port_that_is_in_use_is_an_error():
    with socket.create_server(("127.0.0.1", 0)) as other:
        health = Health(AsyncMock())
        with pytest.raises(OSError, match="--health-port"):
            await health.serve(*other.getsockname())
        await health.close()
