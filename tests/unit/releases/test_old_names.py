"""The import hook that serves old names."""

import importlib
import subprocess
import sys
from http import HTTPStatus

import pytest

from kube32 import _compat
from kube32._compat.tables import MOVED
from kube32.contract import LIMITS
from kube32.formats import objects
from kube32.store import Store
from kube32.wasm import HttpCall


@pytest.mark.long
def test_every_moved_name_warns_and_is_its_replacement():
    for name in MOVED:
        module = importlib.import_module(f"kube32.{name}")
        for old, target in _compat.moved_names(module.__name__).items():
            home, _, attribute = target.partition(":")
            with pytest.warns(
                DeprecationWarning, match=f"{name}.{old} is deprecated; use {home}.{attribute}$"
            ):
                value = getattr(module, old)
            replacement = (
                HTTPStatus(value) if home == "http" else vars(importlib.import_module(home))[attribute]
            )
            assert value is replacement


def test_each_warning_points_at_the_caller():
    with pytest.warns(DeprecationWarning) as caught:
        from kube32.controllers.objects import name_of

        HttpCall("GET", "/", "a=b")
        assert Store(LIMITS).put_extended
    assert name_of is objects.name_of
    assert {warning.filename for warning in caught} == {__file__}
    assert [str(warning.message) for warning in caught][-2:] == [
        "this form of kube32.wasm.host.HttpCall.__init__ is deprecated; use the argument target",
        "kube32.store.store.Store.put_extended is deprecated; use Store.put",
    ]


@pytest.mark.parametrize("module", ["kube32.kubelet.values", "kube32.wasm.memory", "kube32.kubelet.gone"])
def test_unknown_names_are_import_errors(module):
    with pytest.raises(ImportError):
        exec(f"from {module} import nothing")


@pytest.mark.long
def test_a_new_process_loads_replacements_and_adapters_only_on_use():
    program = """if True:
        import sys
        import kube32.api.admission.defaults.pods, kube32.kubelet.config, kube32.wasm
        loaded = {name for name in sys.modules if name.startswith(("kube32._compat.", "kube32.kubelet."))}
        assert loaded == {"kube32._compat.tables", "kube32.kubelet.config"}, loaded
        from kube32.kubelet.config import *
        print(expand("$(A)", {"A": "works"}))
    """
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True)
    assert done.stdout == "works\n", done.stderr
    assert (
        "DeprecationWarning: kube32.kubelet.config.expand is deprecated; use kube32.kubelet.inputs"
        in done.stderr
    )
