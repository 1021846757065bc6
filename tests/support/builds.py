"""Firmware builds for tests."""

from functools import cache

import kube32_build.build

# Even an up-to-date build costs a second of CPU time, so each test process checks a target once.
build = cache(kube32_build.build.build)
