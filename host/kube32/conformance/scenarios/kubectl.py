"""Everyday kubectl commands (data/commands.yaml), and manifests from the Kubernetes documentation."""

import re
import shlex
import sys
from functools import partial
from pathlib import Path
from typing import Any

import aiohttp

from kube32.conformance import nodes, pods
from kube32.conformance.errors import Skipped, Unmet
from kube32.conformance.kubectl import attempt, cli, kubectl, started, timeout_flag
from kube32.conformance.normalize import without
from kube32.conformance.scenario import Scenario, scenario
from kube32.conformance.session import DATA, Session
from kube32.contract import NAMES, offers
from kube32.formats import yaml_io
from kube32.model.objects import Obj, is_true, name_of
from kube32.system import shell

AREAS: list[Obj] = yaml_io.load((DATA / "commands.yaml").read_text(encoding="utf-8"))
DOCUMENTED: dict[str, Obj] = yaml_io.load((DATA / "documented.yaml").read_text(encoding="utf-8"))
_EDITOR = "import pathlib, sys; _, a, b, p = sys.argv; p = pathlib.Path(p); p.write_text(p.read_text().replace(a, b))"
_EMPTY = re.compile(r"^ *([A-Za-z][A-Za-z0-9 /-]*): +(?:<none>|<unknown>) *$", re.MULTILINE)
_MAY_BE_EMPTY = {"Port", "Ports", "Host Port", "Host Ports", "Events"}
_KINDS_AFTERWARDS = ("ConfigMap", "Secret", "Service", "Deployment", "Ingress")


async def _prepare(s: Session) -> Path:
    """Uploads the example modules, and returns a copy of the manifests that refers to them."""
    for name in ("echo", "counter", "hello"):
        await pods.image(s, name)
    for source in (DATA / "manifests").rglob("*.yaml"):
        text = _fill(s, source.read_text(encoding="utf-8")).replace("NAMESPACE", s.namespace)
        if any(not node.limits.node_memory_virtual for node in s.side.schedulable):
            text = text.replace("200Mi", "64Ki")
        target = s.folder / source.relative_to(DATA)
        target.parent.mkdir(parents=True, exist_ok=True)
        target.write_text(text, encoding="utf-8", newline="\n")
    return s.folder / "manifests"


def _fill(s: Session, text: str) -> str:
    for placeholder, value in {
        "{node}": s.nodes[-1],
        "{namespace}": s.namespace,
        "{manifests}": str(s.folder / "manifests"),
        "{port}": "",  # kubectl picks one
        "{prefix}": f"{s.settings.run}-",
        "--timeout=60s": timeout_flag(s),
        NAMES.image_prefix: f"{NAMES.image_prefix}{s.settings.run}-",
    }.items():
        text = text.replace(placeholder, value)
    return text


def _applies(s: Session, entry: Obj) -> bool:
    if entry.get("disruptive") and not s.settings.disruptive:
        return False
    if entry.get("needs") == "server-side-apply":
        return offers(s.side.limits.profile, "server_side_apply")
    return "needs" not in entry or s.side.should_serve(entry["needs"])


async def _forwarded(s: Session, words: list[str], path: str) -> tuple[int, str]:
    """The response to a GET through `kubectl port-forward`."""
    async with started(s, *words) as process, aiohttp.ClientSession() as client:
        assert process.stdout is not None
        line = (await process.stdout.readline()).decode()
        if not (address := re.search(r"Forwarding from (\S+)", line)):
            return 1, line
        async with client.get(f"http://{address[1]}{path}") as response:
            return 0, await response.text()


async def _command(s: Session, command: Obj) -> None:
    words = [_fill(s, word) for word in shlex.split(command["run"])[1:]]
    expected = _fill(s, command.get("refused") or command["says"])
    editor = (
        shell.for_system_shell([sys.executable, "-c", _EDITOR, *command["edit"]]) if "edit" in command else ""
    )

    def is_expected(result: tuple[int, str]) -> bool:
        return bool(result[0]) == ("refused" in command) and bool(re.search(expected, result[1].strip()))

    async def once() -> tuple[int, str]:
        if "get" in command:
            return await _forwarded(s, words, command["get"])
        return await attempt(s, *words, editor=editor)

    code, output = await (s.until(command["run"], once, is_expected) if command.get("again") else once())
    s.observe(command["run"], code)
    if not is_expected((code, output)):
        raise Unmet(f"{command['run']}: expected {expected!r}, got exit code {code} and\n{output:.2000}")


async def _area(area: Obj, s: Session) -> None:
    for kind, pattern in area.get("creates", {}).items():
        name = _fill(s, pattern)
        if (await s.send("GET", s.path(kind, name))).code != 404:
            raise Skipped(f"the {s.side.label} cluster already has the {kind} {name}")
        s.delete_afterwards(kind, name)
    await _prepare(s)
    commands = [command for command in area["commands"] if _applies(s, command)]
    if any(command.get("disruptive") for command in commands):
        await nodes.restore_afterwards(s, s.nodes[-1])
    for command in commands:
        await _command(s, command)
        if re.match("kubectl (create|apply|expose|patch|replace|set|delete) ", command["run"]):
            s.observe(f"objects after {command['run']}", await _objects(s))


async def _objects(s: Session) -> Any:
    found = {
        f"{kind}/{name_of(obj)}": {**obj, "metadata": obj["metadata"].get("labels")}
        for kind in _KINDS_AFTERWARDS
        if kind in s.side.served
        for obj in await s.items(kind)
        if name_of(obj) != NAMES.configmap_ca
    }
    return without(found, "status")


SCENARIOS = [
    Scenario(
        f"kubectl/{area['area'].lower().replace(' ', '-')}",
        partial(_area, area),
        (area["needs"],) if "needs" in area else (),
        pods=area.get("pods", 0),
        kubectl=True,
    )
    for area in AREAS
]


@scenario("Deployment", "DaemonSet", "Job", pods=3, kubectl=True)
async def documented_manifests(s: Session) -> None:
    """They apply and run, and `kubectl describe` shows <none> only where it does with Kubernetes."""
    folder = await _prepare(s) / "documented"
    s.delete_afterwards("Namespace", f"{s.namespace}-documented")
    for file, entry in DOCUMENTED.items():
        if not _applies(s, entry):
            continue
        named, apply = _fill(s, entry["object"]), ("apply", "-f", str(folder / f"{file}.yaml"))
        kind, _, name = named.partition("/")
        s.observe(file, await kubectl(s, *apply))
        if kind in ("Deployment", "DaemonSet"):
            await kubectl(s, "rollout", "status", named, timeout_flag(s))
            s.expect(f"{file} is unchanged by a second apply", "unchanged" in await kubectl(s, *apply))
        if "condition" in entry:
            await s.wait(kind, name, f"to be {entry['condition']}", partial(is_true, kind=entry["condition"]))
        text = await kubectl(s, "describe", named)
        s.expect(
            f"unexpected empty fields in kubectl describe {named}",
            {*_EMPTY.findall(text)} - {*entry["empty"]} - _MAY_BE_EMPTY,
            set(),
        )
        s.expect(f"kubectl describe {named} shows no unknown values", "unknown>" not in text)
        if entry.get("then_delete_pods"):  # a board has capacity for few
            await s.delete(kind, name)
            await s.call("DELETE", s.path("Pod"))
            await s.until("the removal of the pods", lambda: s.items("Pod"), lambda items: not items)


@scenario(nodes=2, kubectl=True)
async def checkpoints(s: Session) -> None:
    """`kube32-cli move` and `checkpoint`, and the columns of `kubectl get ckpt`."""
    await pods.run_pod(s, "probe")
    await pods.probe(s, "probe")
    await cli(s, "move", "probe", "--to", s.nodes[1])
    await cli(s, "checkpoint", "probe")
    state = await pods.probe(s, "probe")
    s.expect("request count and restore count", (state.counter, state.restores), (2, 1))
    columns = ["NAME", "POD", "ACTION", "PHASE", "NODE", "SIZE", "AGE"]
    for options, expected in (((), columns), (("-o", "wide"), [*columns, "TARGET", "NEW POD", "MESSAGE"])):
        header, *rows = (await kubectl(s, "get", "ckpt", *options)).splitlines()
        s.expect("columns", re.split(r"  +", header.strip()), expected)
        s.expect(
            "rows",
            sorted(row.split()[1:5] for row in rows),
            [["probe", "Move", "Completed", s.nodes[0]], ["probe", "Save", "Saved", s.nodes[1]]],
        )
