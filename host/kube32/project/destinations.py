"""Whether a project's code may call outside hosts, and the calls whose host or file is known only when it runs."""

from collections.abc import Iterator

from kube32.console.findings import Finding
from kube32.contract import ABI
from kube32.project import drivers
from kube32.project.modules import needs_of
from kube32.project.wanted import Wanted


def may_call(wanted: Wanted) -> bool:
    """Whether any of its code can send a request to a host outside the cluster."""
    return _compiled_code_may_call(wanted) or any(code.needs.requests for _, code in wanted.python_programs)


def _compiled_code_may_call(wanted: Wanted) -> bool:
    program = wanted.program
    if program and not program.script and ABI.grants["call"] in needs_of(program.info).grants:
        return True
    return any(drivers.has_own_driver(entry.device) and not entry.program for entry in wanted.entries)


def unresolved(wanted: Wanted) -> Iterator[Finding]:
    """A note for each call with a computed host, Device or file. Such a call may well work."""
    for _, code in wanted.python_programs:
        for request in code.needs.requests:
            if not (request.url or request.is_from_environment):
                yield request.place.note(f"cannot resolve the host of {request.text}, so it is not checked")
        for place, text in code.needs.unknown_devices:
            yield place.note(f"cannot resolve the Device of {text}, so it is not checked")
        for call in code.needs.opens:
            if not (call.is_known or code.settings.storage):  # which allows any name
                yield call.place.note(f"cannot resolve the file of {call.text}, so it is not checked")
