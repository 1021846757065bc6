"""kaironctl takes its global options before or after the subcommand."""

import pytest
from click.testing import CliRunner

from kairon.ctl import main

pytestmark = pytest.mark.tier("medium")


@pytest.mark.parametrize(
    ("line", "namespace"),
    [
        ("-n q get", "q"),
        ("get -n q --context c --kubeconfig f", "q"),
        ("-n p get machines --namespace=q", "q"),
        ("stop -nq m", "q"),
        ("exec --timeout 5 m -n q -- echo -n x", "q"),
        ("exec m echo -n x", ""),
        ("fence m --reason -n", ""),
    ],
)
def test_the_namespace_is_found(monkeypatch, line, namespace):
    monkeypatch.setattr(main, "run", lambda target, verb: print(target.namespace))
    assert CliRunner().invoke(main.main, line).output == f"{namespace}\n"
