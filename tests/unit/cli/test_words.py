"""Command lines as users of kubectl write them."""

import click
import pytest
from click.testing import CliRunner
from kube32_build.main import app as build
from tests.unit.reference.cli import commands

from kube32.cli.command import app
from kube32.cli.words import in_front, of_another
from kube32.console.errors import UserError
from kube32.console.shared_help import board_help
from kube32.operations.names import plain_name
from kube32.sim.command import app as simulator
from kube32.sim.command import run
from kube32.sim.lifecycle import VERBS


@pytest.mark.parametrize(
    ("typed", "read"),
    [
        ("move web -n shop --to b", "-n shop move web --to b"),
        ("move web --namespace=shop", "--namespace=shop move web"),
        ("-nshop move web --context c", "-nshop --context c move web"),
        ("user add ann --role view -n shop", "user add ann --role view -n shop"),
        ("-n shop user add ann", "-n shop user add ann"),
        ("user list --kubeconfig f", "--kubeconfig f user list"),
        ("checkpoint web -- -n", "checkpoint web -- -n"),
        ("move web -n", "-n move web"),
        ("", ""),
    ],
)
def test_options_of_all_verbs_may_stand_behind_the_verb(typed: str, read: str) -> None:
    assert " ".join(in_front(typed.split())) == read


def test_a_name_may_have_its_kind_in_front() -> None:
    for written in ("web", "pod/web", "pods/web", "po/web", "Pod/web"):
        assert plain_name("Pod", written) == "web"
    assert plain_name("Checkpoint", "checkpoints.kube32.io/a") == "a"
    assert plain_name("Node", "") == ""
    with pytest.raises(UserError, match="service/web: wrong resource type; give the name of a pod"):
        plain_name("Pod", "service/web")


def test_a_command_of_another_program_comes_with_what_to_type() -> None:
    assert of_another(["stop", "desk"]) == "stop is a command of kube32-sim; run: kube32-sim stop desk"
    assert of_another(["-n", "shop", "get", "pods"]).endswith(": kubectl -n shop get pods")
    assert not any(of_another(words) for words in (["move", "run"], ["deploy", "--name", "get"], []))


def test_each_program_knows_the_commands_of_the_other(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    for verb in {verb.name for verb in VERBS} - {"logs"}:
        assert f"kube32-sim {verb}" in of_another([str(verb)])
    for verb in app.commands.keys() - {"logs"}:
        monkeypatch.setattr("sys.argv", ["kube32-sim", verb, "hello"])
        with pytest.raises(SystemExit):
            run()
        assert capsys.readouterr().err.endswith(f": kube32-cli {verb} hello\n")


def test_a_guess_at_a_listing_names_the_command() -> None:
    assert of_another(["--context=a", "nodes"]) == 'unknown command "nodes"; run kube32-cli node list'
    assert "kube32-cli projects" in of_another(["-n", "shop", "status"])
    for words in ("-nshop rules list", "--context=a mqtt status", "-n list devices", "-nshop rules stop"):
        assert of_another(words.split()) == ""


def test_boards_are_listed_with_and_without_list() -> None:
    listed = CliRunner().invoke(build, ["boards", "list"])
    assert "devkit" in listed.stdout and listed.stdout == CliRunner().invoke(build, ["boards"]).stdout
    assert CliRunner().invoke(build, ["boards", "devkit"]).exit_code == 2


def test_each_option_that_takes_a_board_explains_it_in_the_same_words() -> None:
    options = [
        each
        for context in commands()
        for each in context.command.params
        if isinstance(each, click.Option) and "BOARD" in (each.metavar or "")
    ]
    assert len(options) > 10
    assert [each.help for each in options if not each.help.endswith(board_help(""))] == []


def test_users_are_listed_and_removed_in_the_words_of_kube32_sim() -> None:
    for verb in ("ls", "rm"):
        assert CliRunner().invoke(app, ["user", verb, "--help"]).exit_code == 0


@pytest.mark.parametrize(
    ("typed", "hint"),
    [
        ("-n shop delete todo", "run: kube32-cli -n shop remove todo;"),
        ("delete todo", "for a single pod: kubectl delete pod/todo"),
        ("delete pod todo", "run: kubectl delete pod todo"),
        ("delete -f pod.yaml", "run: kubectl delete -f pod.yaml"),
    ],
)
def test_a_bare_name_gets_the_kind_that_kubectl_needs(typed, hint):
    assert hint in of_another(typed.split())


def test_help_opens_with_what_a_newcomer_needs_and_groups_the_rest():
    first, _, grouped = CliRunner().invoke(app, ["deploy", "--help"]).output.partition("\nOptions for ")
    assert "  --plan " in first and "  --prune " in first and "  --embed " not in first
    assert "  --embed " in grouped
    short, whole = (CliRunner().invoke(simulator, [flag]).output for flag in ("--help", "--help-all"))
    assert "  up " in short and "--help-all" in short and "--kubelet-port" not in short
    assert "  up " in whole and "--kubelet-port" in whole


def test_no_summary_of_a_command_is_cut_off():
    for words in ([], ["backup"], ["board", "desk"], ["mqtt"], ["devices"], ["node"], ["user"]):
        shown = CliRunner().invoke(app, [*words, "--help"]).output
        assert not [
            line for line in shown.lower().partition("commands:")[2].splitlines() if line.endswith("...")
        ]
