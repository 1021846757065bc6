import pytest

from tests.contract.controllers.scripted import Firmware, FirmwareCell
from tests.support.builds import build
from tests.unit.controllers.conftest import clock

__all__ = ["clock"]


@pytest.fixture(scope="session")
def scripted_program():
    return build("native", target="k32scripted") / "k32scripted"


@pytest.fixture
async def cell(scripted_program, tmp_path):
    firmware = Firmware(scripted_program, tmp_path)
    found = FirmwareCell(firmware, firmware.kubelets)
    try:
        await found.follow()
        for name in ("a", "b", "c"):
            await found.add_node(name)
        yield found
    finally:
        await found.close()
