"""MicroPython's own tests of viper. What is not translated must fail, and not differ."""

import pytest
from tests.unit.python import upstream
from tests.unit.python.project_rig import App, project

from kube32.console.errors import UserError

pytestmark = pytest.mark.tier("slow")


REFUSED = {
    "args": "SyntaxError: invalid micropython decorator",  # CPython cannot parse its `def f(*)`
    "const": "a pod cannot run @micropython.viper with a nested function or class",
    "error": "NameError: name 'ViperTypeError' isn't defined",  # it passes wrong code to `exec`
    "globals": "SyntaxError: invalid micropython decorator",  # it passes its function to `exec`
}


def log_of(source, folder):
    try:
        wanted = project(folder / "app", source)
    except UserError as error:
        return [str(error)]
    return App(wanted, folder / "node", memory=128 << 10).run(100).log


def test_each_test_agrees_or_ends_with_a_refusal(tmp_path):
    prefix = "micropython/viper_"
    paths = [path for path in upstream.files() if path.startswith(prefix) and path.endswith(".py")]
    failed = {}
    for path in paths:
        name = path.removeprefix(prefix).removesuffix(".py")
        log = log_of(upstream.files()[path], tmp_path / name)
        if "".join(log) != upstream.expected(path):
            failed[name] = log[-1]
    assert failed.keys() == REFUSED.keys(), failed
    assert all(failed[name].endswith(text) for name, text in REFUSED.items()), failed
    assert len(paths) == 33
