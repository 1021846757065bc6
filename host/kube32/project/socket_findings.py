"""Names each use of a socket that will fail, with the line of devices.yaml that helps."""

from collections.abc import Iterator
from dataclasses import replace
from typing import TYPE_CHECKING

from kube32.console.findings import Errors, Finding, Place, Severity
from kube32.contract import ABI
from kube32.model.objects import Obj
from kube32.project import sockets
from kube32.project.files import DEVICES
from kube32.project.program import Program
from kube32.project.socket_settings import SocketSettings, is_group_address
from kube32.project.sockets import Grant
from kube32.project.wanted import Wanted
from kube32.python.analysis.certainty import failure, graded
from kube32.python.analysis.socket_use import Address, SocketUse

if TYPE_CHECKING:
    from kube32.python import program as python  # slow to import

_IN_DRIVERS = "a Device's driver has no sockets; use requests, or move this code to the project's program"


def check(wanted: Wanted, settings: SocketSettings) -> None:
    """Adds to the project's findings. `settings` are those of its devices.yaml."""
    findings, program = wanted.findings, wanted.program
    for obj, code in wanted.python_programs:
        findings.extend(graded(_of_driver(obj, code), code.certain_places, findings))
    if program is None or program.main["kind"] == "Device":
        findings.extend(
            _without_effect(settings, "only a project's program has sockets, and this one has none")
        )
    elif program.script:
        code = program.script.program
        of_python = _of_python(code, program.sockets, settings, findings)
        findings.extend(graded(of_python, code.certain_places, findings))
    else:
        findings.extend(_of_module(program, settings))


def _add_line(line: str) -> str:
    return f'add "{line}" to {DEVICES}'


def _without_effect(settings: SocketSettings, cause: str) -> Iterator[Finding]:
    for name, place in settings.places.items():
        yield place.note(f"{name} has no effect, because {cause}")


def _of_driver(obj: Obj, code: "python.Program") -> Iterator[Finding]:
    use = code.needs.sockets
    if obj["kind"] == "Device" and use.first_place and (code.has_sockets or use.has_streams):
        yield failure(use.first_place, _IN_DRIVERS)


def _of_module(program: Program, settings: SocketSettings) -> Iterator[Finding]:
    """For compiled code, whose imports tell only which functions it calls."""
    if (grant := program.sockets) is None:
        yield from _without_effect(settings, f"{program.file.name} imports no socket function")
        return
    imported = set(program.info.imported(ABI.module))
    is_unused = not (grant.connect or grant.listen or grant.http_port)
    severity = Severity.WARNING if is_unused else Severity.NOTE  # a library may import both functions
    if "k32_net_connect" in imported and grant.settings.connect is None:
        remedy = _add_line("connect: [HOST:PORT]")
        yield Place(program.file).finding(
            severity, f"it imports k32_net_connect, but has no destination; {remedy}"
        )
    if "k32_net_accept" in imported and grant.settings.listen is None and not grant.http_port:
        yield Place(program.file).finding(
            severity, f"it imports k32_net_accept, but has no port; {_port_remedy('PORT')}"
        )


def _port_remedy(port: str) -> str:
    return f'{_add_line(f"httpPort: {port}")} for a web server, or "listen: [{port}]" for another protocol'


def _of_python(
    code: "python.Program", grant: Grant | None, settings: SocketSettings, errors: Errors
) -> Iterator[Finding]:
    use = code.needs.sockets
    if grant is None:
        return
    has_routes = "kube32.route" in code.needs.names
    of_port = settings.places.get("httpPort", Place(code.file))
    if has_routes and grant.http_port:
        errors.report(
            of_port.error(
                f"the routes get no request, because all go to port {grant.http_port}; "
                f"remove the routes, or write listen: [{grant.http_port}] instead of httpPort"
            )
        )
    closed = [address for address in use.bound if not _is_open(address, grant)]
    if mistake := _wrong_http_port(use, closed, grant):
        errors.report(of_port.error(mistake))
        closed = [address for address in closed if address.is_udp]
    ports = dict.fromkeys([*map(str, grant.listen), *(_port_text(each) for each in closed if each.port)])
    for address in closed:
        yield from _of_closed_port(address, grant, use, ", ".join(ports), has_routes=has_routes)
    has_umqtt = "umqtt" in code.needs.names and code.settings.has_own_broker
    for address in use.reached:
        yield from _of_destination(address, grant, has_umqtt=has_umqtt)
    is_only_served = grant.http_port and all(port.container_port != grant.http_port for port in grant.listen)
    for header, place in code.header_reads.items() if is_only_served else ():
        remedy = _add_line(f"listen: [{grant.http_port}]")
        yield place.note(
            f"a Service drops the header {header}; for clients that send it to the node, {remedy}"
        )
    for place in use.tls_servers:
        yield failure(
            place, "this call always fails, because a pod has TLS only as a client; serve plain HTTP"
        )
    if use.reached and grant.count <= len(grant.listen):
        yield failure(use.reached[0].place, f"no socket is left for this call; raise sockets in {DEVICES}")
    elif use.reached and grant.settings.count is None and len(grant.connect) > grant.count:
        yield use.reached[0].place.note(
            f"the program has {len(grant.connect)} destinations, but only {grant.count} "
            f"sockets at a time; if it needs more, {_add_line(f'sockets: {len(grant.connect)}')}"
        )


def _wrong_http_port(use: SocketUse, closed: list[Address], grant: Grant) -> str:
    """Why no request can reach a program that binds only other TCP ports than its HTTP port, or ""."""
    bound = {address.port for address in use.bound if not address.is_udp}
    unreachable = sorted({address.port for address in closed if not address.is_udp})
    may_bind_it = not bound.isdisjoint({0, grant.http_port})
    if not (grant.http_port and unreachable) or may_bind_it:
        return ""
    ports = ", ".join(map(str, sorted(bound)))
    return (
        f"httpPort is {grant.http_port}, but the program binds only port {ports}; set it to {unreachable[0]}"
    )


def _port_text(address: Address) -> str:
    return f"{address.port or 'PORT'}{'/udp' * address.is_udp}"


def _destination_text(address: Address) -> str:
    has_host = sockets.target_of(replace(address, port=1)) is not None
    return f"{address.host if has_host else 'HOST'}:{_port_text(address)}"


def _is_open(address: Address, grant: Grant) -> bool:
    is_http = not address.is_udp and address.port == grant.http_port != 0
    return is_http or sockets.is_listed(address, grant.listen)


def _of_closed_port(
    address: Address, grant: Grant, use: SocketUse, ports: str, *, has_routes: bool
) -> Iterator[Finding]:
    """`ports` are all that `listen` should have."""
    port = _port_text(address)
    # A UDP client gets its replies at any port, and one server beside another may be optional.
    may_be_client = address.is_udp and any(each.is_udp for each in use.reached)
    has_chosen = grant.settings.listen is not None or grant.settings.http_port is not None
    severity = Severity.NOTE if may_be_client or has_chosen else Severity.WARNING
    may_be_web_server = not (address.is_udp or has_routes or grant.http_port)
    if address.port:
        remedy = _add_line(f"listen: [{ports}]")
        yield address.place.finding(
            severity, f"no peer can reach port {port}; to open it on the node, {remedy}"
        )
    elif not has_chosen:
        remedy = _port_remedy(port) if may_be_web_server else _add_line(f"listen: [{port}]")
        severity = Severity.NOTE if grant.http_port else severity
        yield address.place.finding(severity, f"cannot resolve the port of {address.text}; {remedy}")


def _of_destination(address: Address, grant: Grant, *, has_umqtt: bool) -> Iterator[Finding]:
    if is_group_address(address.host):
        cause = "a pod has no broadcasts or multicast; name each host"
        yield failure(address.place, f"this call always fails, because {cause}")
    elif sockets.target_of(address) is None and grant.settings.connect is None:
        # The call may compute a granted destination.
        severity = Severity.NOTE if grant.connect else Severity.ERROR
        remedy = _add_line(f"connect: [{_destination_text(address)}]")
        if has_umqtt:
            remedy += ', or "broker: cluster" for the cluster\'s broker'
        yield address.place.finding(severity, f"cannot resolve the destination of {address.text}; {remedy}")
