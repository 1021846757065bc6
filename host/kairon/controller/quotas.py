"""What the machines of a namespace may have together, and what they have."""

from collections.abc import Callable, Iterable, Iterator

from kairon.controller._admitted import is_admitted
from kairon.kinds.machine import Impossible, charged_size, requested_size
from kairon.kinds.tables import words
from kube32.client.objects import Obj, key_of, name_of, namespace_of, spec_of, to_int, to_millis

_MIB = 1024 * 1024


def used(machines: Iterable[Obj], namespace: str, but: tuple[str, str] = ("", "")) -> tuple[int, int, int]:
    """Returns machines, CPUs and MiB that are in use in a namespace. `but` is a machine that does not count."""
    count = cores = mib = 0
    for machine in machines:
        if namespace_of(machine) != namespace or key_of(machine) == but:
            continue
        if is_admitted(machine):
            try:
                own_cores, own_mib = charged_size(machine)
            except Impossible:
                continue
            count, cores, mib = count + 1, cores + own_cores, mib + own_mib
    return count, cores, mib


def most(quota: Obj) -> tuple[int | None, int | None, int | None]:
    """Returns machines, CPUs and MiB that a quota allows, None for no limit. Unreadable limits allow nothing."""
    spec = spec_of(quota)
    millis, memory = _limit(spec.get("maxTotalCpu"), to_millis), _limit(spec.get("maxTotalMemory"), to_int)
    whole = None if millis is None else millis // 1000
    return spec.get("maxMachines"), whole, None if memory is None else memory // _MIB


def _limit(value: object, convert: Callable[[str], int]) -> int | None:
    if value in (None, ""):
        return None
    try:
        return convert(str(value))
    except ValueError:
        return 0


def refusals(machine: Obj, machines: Iterable[Obj], quotas: Iterable[Obj]) -> Iterator[str]:
    """Yields why the machine may not run: every quota that it would break. Raises Impossible."""
    namespace = namespace_of(machine)
    own = [quota for quota in quotas if namespace_of(quota) == namespace]
    if not own:
        return
    count, cores, mib = used(machines, namespace, key_of(machine))
    own_cores, own_mib = requested_size(machine)
    would = (count + 1, cores + own_cores, mib + own_mib)
    for quota in own:
        for what, now, limit in zip(("machines", "CPUs", "MiB of memory"), would, most(quota), strict=True):
            if limit is not None and now > limit:
                yield words("over_quota", quota=name_of(quota), what=what, used=now, most=limit)
