"""A timer notification may arrive at any time after close, so its engine must stay allocated."""

import gc
import sys
import weakref

import pytest
import wasmtime

from kube32.wasm.alarm import make_alarm


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux has these timers")
def test_an_engine_outlives_its_closed_alarm(monkeypatch):
    engine = wasmtime.Engine()
    reference = weakref.ref(engine)
    make_alarm(engine).close()
    del engine
    monkeypatch.setattr("time.monotonic", lambda: 1e12)
    make_alarm(wasmtime.Engine()).close()
    gc.collect()
    assert reference() is not None
