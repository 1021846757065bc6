"""Pinning a machine's threads to cores."""

import errno
import os
from pathlib import Path

import pytest

from kairon.runtime.cgroups import pin
from kairon.runtime.errors import BadRequest

pytestmark = pytest.mark.tier("medium")


def test_a_thread_that_exits_does_not_leave_the_others_unpinned(monkeypatch):
    pinned = {}

    def set_affinity(thread, cores):
        if thread == 2:
            raise ProcessLookupError(errno.ESRCH, "No such process")
        pinned[thread] = cores

    with monkeypatch.context() as patch:
        patch.setattr(Path, "iterdir", lambda folder: (folder / name for name in "123"))
        patch.setattr(os, "sched_setaffinity", set_affinity)
        pin(1, "0-1")
    assert pinned == {1: {0, 1}, 3: {0, 1}}


def test_cores_that_the_host_refuses_are_reported(monkeypatch):
    def refuse(thread, cores):
        raise OSError(errno.EINVAL, "Invalid argument")

    monkeypatch.setattr(os, "sched_setaffinity", refuse)
    with pytest.raises(BadRequest, match='cpuset "4095": Invalid argument'):
        pin(os.getpid(), "4095")
