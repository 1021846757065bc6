"""A template's copy that reboots before it is handed out has lost the saved memory, although its agent responds."""

import pytest

from kairon.runtime import agent
from kairon.runtime.cgroups import Groups
from kairon.runtime.errors import VmmFault
from kairon.runtime.machines import Machines
from kairon.runtime.qemu.host import Host
from kairon.runtime.qemu.vmm import Qemu
from kairon.runtime.request import Sandbox, VmRequest
from kairon.runtime.sandboxes import guest
from kairon.runtime.sandboxes.service import Sandboxes
from kairon.runtime.sandboxes.templates import TemplateRequest, Templates
from tests.kairon.daemons import images_in
from tests.patience import PATIENCE_S

COPY = VmRequest(name="job", sandbox=Sandbox(template="base"))


@pytest.fixture
async def machines(kernel, tmp_path_factory):
    folder = tmp_path_factory.mktemp("r")
    host = Host(images=images_in(folder, kernel), accelerator="tcg")
    found = Machines(folder, Qemu(host), Groups(None))
    await found.open()
    yield found
    for held in found:
        await found.delete(held.record.id)
    await found.close()


def reset_at_call(number, monkeypatch):
    """Resets the guest before its clock is set: the first call prepares a copy, and the second claims it."""
    set_clock, calls = guest.set_clock, []

    async def reset_first(live):
        calls.append(live)
        if len(calls) == number:
            await live.monitor.ask("system_reset")
        await set_clock(live)

    monkeypatch.setattr(guest, "set_clock", reset_first)


async def test_a_copy_that_has_rebooted_is_discarded(machines, monkeypatch, caplog):
    templates = Templates(machines.root.with_name("templates"), machines)
    await templates.build(
        TemplateRequest(name="base", kernel="vmlinuz", memory_mib=128, commands=["echo memory >/tmp/f"])
    )
    sandboxes = Sandboxes(machines)
    caplog.set_level("INFO", "kairon")
    refusal = "copy of template base rebooted.*Last console output"

    with monkeypatch.context() as patches, pytest.raises(VmmFault, match=refusal):
        reset_at_call(1, patches)
        await templates.clone(templates.resolve(COPY))
    with monkeypatch.context() as patches, pytest.raises(VmmFault, match=refusal):
        reset_at_call(2, patches)
        await sandboxes.create(COPY)
    assert not list(machines) and not list(machines.root.iterdir())
    assert caplog.text.count("has rebooted") == 2

    held, _ = await sandboxes.create(COPY)
    done = await agent.run(held.live, "/bin/cat", ["/tmp/f"], agent.Limits(PATIENCE_S, PATIENCE_S))
    assert done["stdout"] == "memory\n"
