"""How a subcommand of kube32-sim ends at a signal."""

import signal

import pytest

from kube32.sim.interrupts import tidy_end


@pytest.mark.parametrize("first", [KeyboardInterrupt, SystemExit])
def test_a_further_signal_does_not_abort_the_cleanup(first):
    cleaned = []
    with pytest.raises(first), tidy_end():
        end = signal.getsignal(signal.SIGTERM)
        with pytest.raises(SystemExit, match="143"):
            end(signal.SIGTERM, None)
        try:
            raise first
        finally:
            end(signal.SIGTERM, None)
            cleaned.append(True)
    assert cleaned
