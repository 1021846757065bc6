"""The core does not grow unseen: code, static RAM and stacks on an Xtensa against firmware/sizes.yaml."""

import pytest
from kube32_build.compile import toolchain
from kube32_build.measure import budget

from tests.contract import firmware


def test_the_core_takes_no_more_than_was_accepted() -> None:
    firmware.emulator()
    before = budget.accepted()
    if before.get("compiler") != toolchain.version():
        pytest.skip(f"no sizes were accepted for this compiler, gcc {toolchain.version()}")
    now = budget.measured({name: entry["from"] for name, entry in before["stacks"].items()})
    faults = budget.grown(now, before)
    if faults:
        pytest.fail(
            "\n".join(
                [
                    "the firmware core exceeds its size baseline; if that is intended, "
                    "record it with kube32-build size --accept",
                    *faults,
                ]
            ),
            pytrace=False,
        )
