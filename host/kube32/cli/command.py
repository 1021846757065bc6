"""The command kube32-cli: its global options, and the list of its subcommands."""

import sys
from pathlib import Path

import click

from kube32 import __version__
from kube32.cli import report
from kube32.cli.backup import backup
from kube32.cli.board import board
from kube32.cli.bridge import bridge
from kube32.cli.build import build
from kube32.cli.check import check
from kube32.cli.checkpoint import checkpoint
from kube32.cli.conformance import conformance
from kube32.cli.deploy import deploy
from kube32.cli.dev import dev
from kube32.cli.devices import devices
from kube32.cli.find import find
from kube32.cli.firmware import firmware
from kube32.cli.inspect import inspect
from kube32.cli.install import install
from kube32.cli.journal import journal_app
from kube32.cli.logs import logs
from kube32.cli.move import move
from kube32.cli.mqtt import mqtt
from kube32.cli.new import new
from kube32.cli.node import node
from kube32.cli.options import PATH
from kube32.cli.projects import projects
from kube32.cli.push import push
from kube32.cli.remove import remove
from kube32.cli.repl import repl
from kube32.cli.restore import restore
from kube32.cli.rules import rules
from kube32.cli.stubs import stubs
from kube32.cli.test import run_test
from kube32.cli.ui import ui
from kube32.cli.user import user
from kube32.cli.words import in_front, of_another
from kube32.client.api import ApiError
from kube32.client.cluster import Target
from kube32.console.findings import Findings
from kube32.console.help_sections import InSections
from kube32.console.messages import CLI


@click.group(
    cls=InSections,
    messages=CLI,
    refusals=(ApiError,),
    commands=[
        *(new, build, check, deploy, dev, run_test, repl, install, stubs, push),
        *(checkpoint, restore, move, ui, inspect, user, journal_app, node, backup, board),
        *(projects, logs, remove, devices, rules, mqtt, find, firmware, bridge, conformance),
    ],
    sections={
        "Everyday commands": (
            "new",
            "check",
            "test",
            "deploy",
            "devices",
            "rules",
            "ui",
            "projects",
            "logs",
            "remove",
            "mqtt",
        ),
        "Commands for your own code": ("dev", "repl", "install", "stubs", "build", "push", "board"),
        "Cluster commands": ("node", "user", "backup", "firmware", "find"),
        "Migration commands": ("move", "checkpoint", "restore", "inspect"),
    },
    help="Deploy and operate Devices, rules and WebAssembly pods. Uses the same kubeconfig as kubectl.",
)
@click.option(
    "--kubeconfig", type=PATH, help="Path to the kubeconfig (default: $KUBECONFIG or ~/.kube/config)."
)
@click.option(
    "--context", "cluster", default="", help="Kubeconfig context to use (default: the current context)."
)
@click.option("-n", "--namespace", default="", help="Namespace (default: from the context).")
@click.version_option(__version__, message="kube32-cli %(version)s")
@click.pass_context
def app(context: click.Context, kubeconfig: Path | None, cluster: str, namespace: str) -> None:
    """Keeps the global options for the verbs."""
    context.obj = Target(kubeconfig, cluster, namespace, Findings(show=report.show_one))


def run() -> None:
    """Does what was typed."""
    words = in_front(sys.argv[1:])
    if instead := of_another(words):
        CLI.say(instead)
        raise SystemExit(2)
    app(args=words)
