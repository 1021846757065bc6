"""Successive responses of a node overlap, have gaps, and begin again after a restart."""

from kube32.operations.nodes.logs import LogPrinter


def test_each_line_is_printed_once_and_gaps_are_named(capsys):
    printer = LogPrinter("a")
    for boot, reset, dropped, text in (
        ("1", "power-on", 0, "a\nb\n"),
        ("1", "power-on", 1, "b\nc\n"),
        ("1", "power-on", 5, "f\n"),
        ("2", "panic", 0, "a\n"),
    ):
        printer.take({"boot": boot, "reset": reset, "dropped": dropped, "text": text})
    out, err = capsys.readouterr()
    assert out.splitlines() == ["last reset: power-on", "a", "b", "c", "f", "last reset: panic", "a"]
    assert err.splitlines() == ["node a has dropped 2 older lines from its log", "node a has restarted"]
