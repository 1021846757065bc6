"""`devices set` on a Device that is not Running."""

import asyncio
from types import SimpleNamespace

import pytest

from kube32.console.errors import UserError
from kube32.operations import device_actions

STARTING = {"phase": "Pending", "message": "the driver pod is starting"}


@pytest.fixture
def turn_on(monkeypatch):
    """Sends `on` to a Device that has these statuses in turn. Its `sent` and `pauses` list what happened."""
    sent, pauses = [], []

    class Switch:
        def __init__(self, client, device):
            self.phase = device["status"]["phase"]

        async def description(self):
            return {"actions": {"set": {"on": "boolean"}}}

        async def act(self, action):
            sent.append((self.phase, action))
            return {"ok": True}

    async def sleep(seconds):
        pauses.append(seconds)

    def run(*statuses):
        left = list(statuses)

        async def found(kind, name):
            return {"status": left.pop(0) if len(left) > 1 else left[0]}

        asyncio.run(device_actions.operate(SimpleNamespace(client=None, found=found), "lamp", "on", []))

    monkeypatch.setattr(device_actions, "RemoteDevice", Switch)
    monkeypatch.setattr(asyncio, "sleep", sleep)
    run.sent, run.pauses = sent, pauses
    return run


def test_an_action_waits_for_a_driver_that_is_starting(turn_on):
    turn_on({}, STARTING, {"phase": "Running"})
    assert turn_on.sent == [("Running", {"action": "set", "on": True})]


def test_a_device_that_stays_pending_gets_no_action(turn_on):
    with pytest.raises(UserError, match="device lamp is Pending: the driver pod is starting"):
        turn_on(STARTING)
    assert (turn_on.sent, sum(turn_on.pauses)) == ([], 5)


def test_a_failed_device_is_reported_at_once(turn_on):
    with pytest.raises(UserError, match="device lamp is Failed: pin 4 is taken"):
        turn_on({"phase": "Failed", "message": "pin 4 is taken"})
    assert (turn_on.sent, turn_on.pauses) == ([], [])
