"""`check` names each attribute of a built-in module that a pod lacks, unless the code guards it."""

import pytest
from tests.support.checking import assert_marked
from tests.unit.python.rig import Pod

from kube32.python import program
from kube32.python.analysis import module_names
from kube32.python.packing import library

UNGUARDED = """\
import gc, machine, os, utime
import uasyncio as asyncio
from hashlib import md5, sha256  # error: a pod has no hashlib.md5: use sha256
from os import path
os.mount(None, "/sd")  # error: a pod has no os.mount: the node mounts
os.mount(None, "/flash")
utime.sleep_m(1)  # error: a pod has no time.sleep_m; did you mean sleep_ms?
os.path.abspath("a")  # error: a pod has no os.path.abspath
path.realpath("a")  # error: a pod has no os.path.realpath
asyncio.Queue()  # error: a pod has no asyncio.Queue: use a list
machine.mem32[0] = 1  # error: a pod has no machine.mem32
try:
    gc.freeze()  # warning: a pod has no gc.freeze, so this line fails if it runs
except OSError:
    pass
try:
    def later():
        return machine.rng()  # warning: a pod has no machine.rng
    utime.monotonic()
except AttributeError:
    utime.clock()  # warning: a pod has no time.clock
print(os.statvfs, os.uname, path.exists, asyncio.Lock, asyncio.sleep_ms, machine.RTC, gc.__name__)
"""
GUARDED = """\
import errno, gc, math, os, select, sys, time, typing
import helper, network
try:
    from os import mount
except ImportError:
    pass
try:
    now = time.ticks_ms
except AttributeError:
    now = time.monotonic
try:
    gc.freeze()
except Exception:
    pass
if hasattr(os, "fsync"):
    os.fsync(1)
if "dupterm" in dir(os):
    os.dupterm(None)
if sys.implementation.name != "micropython":
    time.perf_counter()
math.hypot = print
math.hypot(typing.Any, network.own, select.select)
def describe(errno, when: time.struct_time) -> time.struct_time:
    return errno.text
"""
HELPER = "import time\nif __name__ == '__main__':\n    time.process_time()\n"


def test_each_absent_name_gets_one_finding(tmp_path):
    assert_marked(tmp_path / "app", {"main.py": UNGUARDED}, "--strict")


def test_guarded_names_and_the_projects_own_modules_get_none(tmp_path):
    files = {"main.py": GUARDED, "helper.py": HELPER, "network.py": "own = 1\n"}
    assert_marked(tmp_path / "app", files, "--strict")


def test_every_built_in_module_is_known():
    public = {name for name in program.available() if not name.startswith("_")}
    unknown = {name for name in public if module_names.names_of(module_names.canonical(name)) is None}
    assert unknown == {"builtins", "typing"}


@pytest.mark.parametrize(
    "module", sorted(program.BUILT_IN - {"builtins"} | {"os", "time", "socket", "machine"})
)
def test_no_name_of_the_runtime_is_taken_for_absent(module):
    source = f"import {module}\nfor name in dir({module}): print(name)"
    found = {name for name in Pod(source).run(100).log if not name.startswith(("_", "@"))}
    assert found <= module_names.names_of(module)
    assert module in library.paths() or found == module_names.names_of(module)
