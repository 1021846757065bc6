"""Runs a program against the simulator's board on a fake clock, with the grants that deploy gives it."""

import ast
import asyncio
import textwrap
from contextlib import ExitStack
from functools import cache, partial
from pathlib import Path

from tests.unit.python.rig import Pod

from kube32.boards import catalog
from kube32.contract import ABI
from kube32.hardware.board import Board
from kube32.hardware.calls import Calls
from kube32.hardware.inputs import set_input
from kube32.hardware.parts import Parts
from kube32.hardware.state import describe
from kube32.model.hardware.parts import from_option
from kube32.model.hardware.requests import FAMILIES, Request, request_of
from kube32.project import manifests, modules
from kube32.project.python import wiring
from kube32.python.analysis.needs import needs_of

_board = cache(catalog.board)


def planned(sources, hardware="", annotations=(), settings=None):
    """The pod, and the program's needs."""
    sources = {"main.py": sources} if isinstance(sources, str) else sources
    trees = {Path(name): ast.parse(textwrap.dedent(text)) for name, text in sources.items()}
    needs = needs_of(trees, Path("main.py"), settings=settings)
    pod = {
        "kind": "Pod",
        "metadata": {"name": "a", "annotations": dict(annotations)},
        "spec": {"containers": [{}]},
    }
    grants = modules.Needs(tuple(ABI.grants[name] for name in needs.grants), files=False)
    manifests.apply_flags(pod, "a", manifests.PodFlags(hardware=hardware), grants)
    wiring.wire_pod(pod, "a", needs, ExitStack())
    return pod, needs


class BoardPod(Pod):
    """`before_call(pod)` runs before each call of the hardware, and `calls` lists those."""

    def __init__(
        self,
        sources,
        hardware="",
        parts="",
        inputs=(),
        env=(),
        before_call=None,
        manifest=None,
        board="devkit",
        **options,
    ):
        self.now_ms, self.calls, self.before_call = -2000, [], before_call
        self.board = Board(_board(board).hardware[0])
        self.board.clock = lambda: self.now_ms / 1000 + 1e-7
        self.board.parts = Parts(self.board.layout.free, self.board.clock)
        for name, definition in from_option(parts).items():
            self.board.parts.define(name, definition)
        self.now_ms = 0
        self.manifest, self.needs = planned(sources, hardware)
        self.manifest = manifest or self.manifest
        self._request = request_of(self.manifest) or Request("a")
        self._calls = Calls(
            self.board, self.board.claim(self._request), self, self._sleep, lambda line: self.log.append(line)
        )
        for path, body in dict(inputs).items():
            self.put(path, body)
        variables = {
            each["name"]: each.get("value", "")
            for each in self.manifest["spec"]["containers"][0].get("env", ())
        }
        variables |= dict(env)
        for name, function in ABI.functions.items():
            if function.group == "device":
                setattr(self, name, partial(self._call_board, function))
        super().__init__(sources, env=variables, **options)

    def _call_board(self, function, *arguments):
        if self.before_call:
            self.before_call(self)
        self.calls.append((function.name.partition("_")[2], *arguments))
        if function.grant in FAMILIES and function.grant not in self._request.families:
            return -1
        return self._calls.call(function.name, *(each & 0xFFFFFFFF for each in arguments))

    def _sleep(self, seconds):
        self.now_ms += max(1, round(1000 * seconds))

    def holds(self, pointer, length):
        return pointer + length <= self.memory

    def put(self, path, body):
        asyncio.run(set_input(self.board, path, body.encode()))
        return self

    @property
    def hardware(self):
        return describe(self.board, ready=True)

    @property
    def modes(self):
        return {pin["pin"]: pin["mode"] for pin in self.hardware["pins"] if pin["owners"]}
