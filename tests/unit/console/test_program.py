"""One handler turns the errors of every program's subcommands into a message and an exit code."""

import errno
from pathlib import Path

import click
import pytest
from click.testing import CliRunner
from kube32_build.main import app as build

from kube32.cli.command import app as cli
from kube32.client.api import ApiError
from kube32.client.kubeconfig import KubeconfigError
from kube32.console.errors import UserError, about_file
from kube32.sim.command import app as sim

PROGRAMS = {"kube32-cli": cli, "kube32-sim": sim, "kube32-build": build}


def outcome(monkeypatch, program, error):
    def fail():
        raise error

    monkeypatch.setitem(PROGRAMS[program].commands, "fail", click.Command("fail", callback=fail))
    result = CliRunner().invoke(PROGRAMS[program], ["fail"], catch_exceptions=False)
    return result.exit_code, result.stderr


@pytest.mark.parametrize("program", PROGRAMS)
@pytest.mark.parametrize(
    ("error", "code", "message"),
    [
        (UserError("no such node"), 2, "no such node"),
        (UserError("the port is in use", 3), 3, "the port is in use"),
        (UserError("unknown field", file=Path("a.yaml"), line=4), 2, "a.yaml:4: unknown field"),
        (KubeconfigError("no context", file=Path("config")), 2, "config: no context"),
        (PermissionError(errno.EACCES, "Permission denied", "out"), 2, "out: Permission denied"),
    ],
)
def test_an_error_is_one_line(monkeypatch, program, error, code, message):
    assert outcome(monkeypatch, program, error) == (code, f"{program}: {message}\n")


@pytest.mark.parametrize("program", ["kube32-cli", "kube32-build"])
def test_a_refusal_by_the_cluster_exits_with_1(monkeypatch, program):
    assert outcome(monkeypatch, program, ApiError(403, "Forbidden", "no")) == (1, f"{program}: no\n")


@pytest.mark.parametrize(("program", "code"), [("kube32-cli", 130), ("kube32-sim", 130), ("kube32-build", 1)])
def test_ctrl_c_has_its_exit_code(monkeypatch, program, code):
    assert outcome(monkeypatch, program, KeyboardInterrupt())[0] == code


@pytest.mark.parametrize("program", PROGRAMS)
def test_a_closed_pipe_is_not_reported_as_a_file_error(monkeypatch, program):
    assert outcome(monkeypatch, program, BrokenPipeError(errno.EPIPE, "Broken pipe")) == (1, "")


def test_an_error_keeps_the_file_that_it_names(tmp_path):
    with pytest.raises(UserError) as raised, about_file(Path("outer")), about_file(tmp_path / "missing"):
        (tmp_path / "missing").read_bytes()
    assert (raised.value.file, raised.value.message) == (tmp_path / "missing", "No such file or directory")
