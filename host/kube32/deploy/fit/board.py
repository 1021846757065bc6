"""Judges a plan by the capacity model, for `check`, `test` and `deploy`.

The offers come from the board's file if there is no cluster or the node is simulated, and otherwise from the node.
"""

import copy
from collections import Counter, defaultdict
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path

from kube32.boards import limits as boards_limits
from kube32.boards.capacity import fit, needs, resources
from kube32.boards.capacity.offers import offers as offers_of
from kube32.boards.capacity.resources import Need
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.console.findings import Finding, Findings, Place
from kube32.contract import NAMES
from kube32.controllers.load import Load
from kube32.controllers.scheduling import choose
from kube32.deploy.change import Change
from kube32.deploy.fit import capacity, storage
from kube32.deploy.fit import sites as fit_sites
from kube32.deploy.fit.sites import Site
from kube32.deploy.inventory import Inventory, _if_allowed
from kube32.deploy.plan import Plan, Step
from kube32.model.objects import Obj, annotation, name_of, node_of, spec_of, status_of
from kube32.operations import objects as operations_objects
from kube32.project import manifests, secrets
from kube32.project import program as project_program
from kube32.project.files import MANIFEST
from kube32.project.nodes import named_by
from kube32.project.page import content
from kube32.project.wanted import Wanted


@dataclass(frozen=True, slots=True)
class Verdict:
    """`table` has the lines that show use against capacity. `refused` are the `problems` that stop a deploy."""

    problems: list[Finding]
    table: list[str]
    refused: frozenset[Finding] = frozenset()


def check(wanted: Wanted, board: str, *, is_worker: bool = False, others: list[Obj] | None = None) -> Verdict:
    """For the project, with valid Devices, alone on a board. It needs no cluster. Raises UserError.

    Each node that its Devices name is such a board. `others` are the Devices of other projects, which its rules may
    use. With the board "", it only builds the objects.
    """
    limits = boards_limits.named(board, is_worker=is_worker) if board else None
    wanted = copy.deepcopy(wanted)
    plan = _plan_without_cluster(wanted, board, others)
    if limits is None:
        return Verdict([], [])

    nodes = sorted(_named_nodes(wanted)) or [board]

    def sites_now() -> list[Site]:
        arriving = defaultdict(list)
        for start in _arriving(plan):
            arriving[start.node].append(start)
        return [fit_sites.of_board(node, limits, arriving[node]) for node in nodes]

    def completed(site: Site) -> Site:
        title = f"{site.title} (node {site.node})" if len(nodes) > 1 else site.title
        return _completed(plan, wanted, replace(site, title=title))

    for site in sites_now() if wanted.python_programs else ():
        from kube32.deploy.fit import python_memory  # slow to import

        python_memory.lower_for_board(plan, wanted, completed(site))
    sites = list(map(completed, sites_now()))
    verdict = judge(plan, wanted, sites)
    missing = dict.fromkeys(problem for site in sites for problem in _missing_hardware(site))
    return Verdict(
        [*missing, *verdict.problems],
        [*verdict.table, *map(str, plan.findings)],
        verdict.refused.union(missing),
    )


def _named_nodes(wanted: Wanted) -> Counter[str]:
    """Each with the number of its Devices."""
    return Counter(filter(None, map(named_by, wanted.devices)))


def judge(plan: Plan, wanted: Wanted, sites: list[Site]) -> Verdict:
    """What may keep the plan from working on its boards. `capacity.check` has refused what a node does not admit."""
    problems, table, own = [*map(Place().warning, storage.warnings(plan))], list[str](), _titles(plan)
    refused = set[Finding]()
    for site in sites:
        settled = _settled(site)
        offers = {each: amount for each, amount in site.offers.items() if each not in settled}
        for shortage in fit.fit(offers, site.users):
            if own.intersection(shortage.users):
                problems.append(Place().warning(_message(plan, site, shortage)))
                if not shortage.resource.may_work:
                    refused.add(problems[-1])
        if resources.MEMORY in site.offers:
            table += _table(plan, site)
    if wanted.python_programs:
        from kube32.deploy.fit import sizing  # slow to import

        problems += sizing.problems(sizing.pods_of(wanted))
    return Verdict([each for each in dict.fromkeys(problems) if each.message], table, frozenset(refused))


def _table(plan: Plan, site: Site) -> list[str]:
    """Python pods have the limits that the board gives them, or the lowest ones if those do not fit either."""
    offers, users = dict(site.offers), list(site.users)
    savings = plan.spare_memory if site.shortages(resources.MEMORY) else {}
    for start in site.pods:
        users.append((start.title, [Need(resources.MEMORY, -savings.get(start.title, 0))]))
    if resources.FLASH in offers and not site.board and (flash := _flash_bytes(plan, site.node)):
        users.append(("other data", [Need(resources.FLASH, flash - offers[resources.FLASH])]))
        offers[resources.FLASH] = flash
    return fit.table(site.title, fit.usage(offers, users))


def _flash_bytes(plan: Plan, name: str) -> int:
    """That of a running node by its board's file, or 0. The node reports only what is free."""
    with suppress(UserError):
        if board := boards_limits.of_node((plan.inventory.nodes or {})[name]):
            return offers_of(board).get(resources.FLASH, 0)
    return 0


def _settled(site: Site) -> set[resources.Resource]:
    """The resources whose shortage is reported in another way, or has no effect."""
    if not site.board:
        return {resources.PODS, resources.MEMORY, resources.REQUESTS}
    is_scheduled = any(not node_of(start.pod) for start in site.pods)
    return set() if is_scheduled and not site.shortages(resources.MEMORY) else {resources.REQUESTS}


def _message(plan: Plan, site: Site, shortage: fit.Usage) -> str:
    if shortage.resource is resources.STORAGE:
        return storage.message(plan, next(iter(shortage.users)), site.title)
    return fit_sites.message(plan, site, shortage)


def _titles(plan: Plan) -> set[str]:
    """The users that are part of the plan."""
    found = {f"device/{step.name}" for step in plan.steps}
    found |= {operations_objects.short_title(change.manifest) for change in plan.changes}
    found |= {f"rules/{plan.rules.rule_set.name}"} if plan.rules else set()
    return found | {start.title for start in capacity._turnover(plan)[0]}


def _arriving(plan: Plan) -> list[fit_sites.Start]:
    """The pods that the plan starts. One stands for those of a new DaemonSet."""
    starts, _ = capacity._turnover(plan)
    if (main := plan.main) and main.kind == "DaemonSet" and not main.pods:
        pod = manifests.pod_of(main.after) or {}
        metadata = {"name": name_of(main.after)} | pod.get("metadata", {})  # a template has no name
        starts.append(
            fit_sites.Start(
                operations_objects.short_title(main.after), pod | {"metadata": metadata}, main.node
            )
        )
    return starts


async def sites_of(cluster: Cluster, plan: Plan, wanted: Wanted) -> list[Site]:
    """Of each node on which the project has a pod."""
    nodes, own = plan.inventory.nodes or {}, _titles(plan)
    _, gone = capacity._turnover(plan)
    starts = [replace(start, node=start.node or _required_node(plan, start.pod)) for start in _arriving(plan)]
    staying = [fit_sites.running(pod) for pod in fit_sites.staying(plan, gone).values()]
    used = {start.node for start in starts + staying if start.title in own}
    found = []
    for name in sorted(used & nodes.keys()):
        arriving = [start for start in starts if start.node == name]
        if board := _simulated_board(plan, nodes[name]):
            bound = [start for start in staying if start.node == name and _must_stay(plan, start.pod)]
            found.append(fit_sites.of_board(name, board, bound + arriving))
        else:
            is_known = not (plan.inventory.is_down(name) or capacity._is_bare_pod(plan))
            budget = await capacity._budget(cluster, plan, name) if is_known else {}
            found.append(fit_sites.of_node(plan, name, budget, arriving, gone))
    sites = [_completed(plan, wanted, site) for site in found]
    for site in sites:
        if resources.FLASH in site.offers and not site.board:
            installed = await _installed_modules(cluster, wanted)
            site.offers[resources.FLASH] += _stored_module_bytes(plan, site, installed)
    return sites


def _completed(plan: Plan, wanted: Wanted, site: Site) -> Site:
    """Adds the needs of the project's code, and of the objects of all projects in the namespace."""
    titles, pods = {start.title for start in site.pods}, [start.pod for start in site.pods]
    kept = [obj for obj in plan.inventory.others if obj not in plan.deleted_others]
    final = {
        operations_objects.short_title(obj): obj
        for obj in (*kept, *(change.after for change in plan.changes))
    }
    others = [(title, [*needs.of_object(obj, pods)]) for title, obj in final.items()]
    for title, count in wanted.closed_ports.items():
        others.append((title, [resources.Need(resources.NODE_PORTS, count)]))
    if wanted.python_programs:
        from kube32.deploy.fit import sizing  # slow to import

        scripted = [pod for pod in sizing.pods_of(wanted) if pod.title in titles]
        others += [(pod.title, pod.code_needs) for pod in scripted]
        site = replace(site, offers=site.offers | sizing.code_offers(scripted, site.offers))
    if (program := plan.program) and (title := operations_objects.short_title(program.main)) in titles:
        has_limit = program.main["kind"] == "Device" or bool(project_program.limit_of(program, program.main))
        name = needs.PYTHON_RUNTIME if program.script else program.file.name
        others.append((title, [*needs.of_module(program.info, name, has_memory_limit=has_limit)]))
    return replace(site, others=others)


async def _installed_modules(cluster: Cluster, wanted: Wanted) -> dict[str, int]:
    """The sizes of the project's modules that the cluster already has, by their names in the capacity model."""
    names = {}
    if (program := wanted.program) and not program.script:
        names[program.info.digest] = program.file.name
    if wanted.python_programs:
        from kube32.python import runtime  # slow to import

        names[runtime.runtime().digest] = needs.PYTHON_RUNTIME
    modules = await _if_allowed(cluster, "Module") if names else None
    statuses = map(status_of, modules or ())
    return {names[each["sha256"]]: each["sizeBytes"] for each in statuses if each.get("sha256") in names}


def _stored_module_bytes(plan: Plan, site: Site, installed: dict[str, int]) -> int:
    """The flash of the needed modules that a node already has. It does not report that as free.

    A module that no pod runs holds only its `installed` size, because its translated code counts as free.
    """
    pods = [pod for pod in plan.inventory.pods.values() if node_of(pod) == site.node]
    stored = {need.shared for pod in pods for need in needs.needs(pod, 0)}
    if any(annotation(pod, NAMES.ann_python_code) for pod in pods):
        stored.add(needs.PYTHON_RUNTIME)
    if plan.program and plan.main and site.node in plan.main.homes:
        stored.add(plan.program.file.name)
    users = [user for usage in fit.usage({resources.FLASH: 0}, site.users) for user in usage.users.items()]
    return sum(size if name in stored else installed.get(name, 0) for name, size in users)


def _simulated_board(plan: Plan, node: Obj) -> boards_limits.BoardLimits | None:
    if not boards_limits.is_simulated(node):
        return None
    try:
        return boards_limits.of_node(node)
    except UserError as error:
        plan.findings.warn(
            f"the limits of node {name_of(node)}'s board are not checked: {error}; "
            "for a custom board, set KUBE32_BOARDS"
        )
        return None


def _required_node(plan: Plan, pod: Obj) -> str:
    """The only node that can run the pod, or the scheduler's choice if only simulated boards can; or else ""."""
    able = [node for node in (plan.inventory.nodes or {}).values() if choose(pod, [node], ()).node]
    if len(able) == 1 or all(map(boards_limits.is_simulated, able)):
        return choose(pod, able, ()).node or ""
    return ""


def _must_stay(plan: Plan, pod: Obj) -> bool:
    """Whether the pod would be on its node even if that had a board's limits."""
    if not pod["metadata"].get("ownerReferences") or annotation(pod, NAMES.ann_pinned_to) is not None:
        return True
    return bool(_required_node(plan, pod | {"spec": spec_of(pod) | {"nodeName": ""}}))


def _plan_without_cluster(wanted: Wanted, board: str, others: list[Obj] | None) -> Plan:
    """The plan for an empty cluster. It completes the objects of `wanted` in place.

    What names no node is with most of the Devices. If they name none, everything is on the node `board`.
    """
    program, named = wanted.program, _named_nodes(wanted)
    home = max(named, key=named.__getitem__, default=board)
    plan = Plan(wanted.project, Inventory("default", {}, {}, {}, None), program=program)
    for device in wanted.devices:
        spec_of(device)["nodeName"] = named_by(device) or home
    if program:
        project_program.settle_memory(program, program.main)
    objects = [(entry.device, entry.place) for entry in wanted.entries]
    objects += [(obj, Place(Path(MANIFEST))) for obj in wanted.objects[len(objects) :]]
    wanted.node = "" if named else board
    rules = wanted.rule_objects(others, Findings())  # the caller has reported their mistakes
    objects += [(obj, Place(wanted.rules)) for obj in rules]
    objects += [(obj, Place()) for obj in content.manifests_of(wanted, rules)]
    if wanted.secrets is not None:
        secret = secrets.manifest(secrets.name_for(wanted.project), secrets.encoded(wanted.secrets), {})
        secrets.attach(wanted, secret)
        objects.append((secret, Place()))
    for obj, place in objects:
        if obj["kind"] == "Device":
            plan.steps.append(Step(obj, place, {}, obj, node_of(obj)))
            continue
        if pod := manifests.pod_of(obj):
            spec_of(pod)["nodeName"] = (named_by(obj) if named else "") or home
        plan.changes.append(Change(obj, {}, obj, [], is_main=program is not None and obj is program.main))
    return plan


def _missing_hardware(site: Site) -> Iterator[Finding]:
    """In a cluster, the planner has already checked this against the node's own pins and parts."""
    name, board, load = site.node, site.board, Load(())
    assert board
    offered = [*NAMES.resources_everywhere, NAMES.resource_sd, NAMES.resource_psram, *resources.OF_SOCKETS]
    offered += board.layout.capacity(board.pods) if board.layout else ()
    annotations = {NAMES.ann_hardware: board.layout.offer} if board.layout else {}
    node = {
        "metadata": {"name": name, "annotations": annotations},
        "status": {"allocatable": dict.fromkeys(offered, str(board.pods))},
    }
    for start in site.pods:
        bound = replace(start, pod=start.pod | {"spec": spec_of(start.pod) | {"nodeName": name}})
        _, refusal = capacity._place(bound, {name: node}, load)
        if refusal:
            yield start.place.warning(f"{start.subject}: {refusal.message}")
        else:
            load.put(bound.pod)
