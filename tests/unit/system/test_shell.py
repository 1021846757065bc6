"""Commands in hints."""

import pytest

from kube32.system import shell


@pytest.mark.parametrize(
    ("is_powershell", "expected"),
    [
        (False, ["export A='it'\"'\"'s $x'", "cd 'a b' && ls", "'my python' -m 'x[y]' a/b", "kill -9 7"]),
        (
            True,
            ["$env:A = 'it''s $x'", "cd 'a b'; ls", "& 'my python' -m 'x[y]' a/b", "Stop-Process -Force 7"],
        ),
    ],
)
def test_hints_are_in_the_shell_of_the_system(monkeypatch, is_powershell, expected):
    monkeypatch.setattr(shell, "_POWERSHELL", is_powershell)
    line = shell.join(["my python", "-m", "x[y]", "a/b"])
    assert [shell.set_variable("A", "it's $x"), shell.in_folder("a b", "ls"), line, shell.kill(7)] == expected
