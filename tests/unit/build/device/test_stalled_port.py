"""A new board's firmware may never read its USB port, which then accepts no data."""

import os
import termios
from unittest.mock import Mock

import pytest
from kube32_build.device import console, ports


@pytest.mark.timeout(20)
def test_a_board_that_accepts_no_data_counts_as_silent(monkeypatch):
    monkeypatch.setattr(ports, "_WRITE_TIMEOUT_S", 0.05, raising=False)
    board, host = os.openpty()
    try:
        with console.opened(ports.Port(os.ttyname(host))) as opened:
            termios.tcflow(host, termios.TCOOFF)
            assert opened.ask("STATUS", 0.01) is None
    finally:
        os.close(board)
        os.close(host)


def test_unsent_output_is_discarded_before_the_port_is_closed(monkeypatch):
    device = Mock(out_waiting=16)
    monkeypatch.setattr(console, "open_port", lambda port: device)
    with console.opened(ports.Port("COM3")):
        pass
    assert [call[0] for call in device.method_calls] == ["reset_output_buffer", "close"]
