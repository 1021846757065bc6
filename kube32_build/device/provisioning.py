"""Tells a board its network and its cluster over its console. What is secret goes there and nowhere else."""

import re
import sys
import time
from collections.abc import Sequence
from dataclasses import dataclass, replace

from kube32.boards.components import CONTROL_PLANE
from kube32.console.errors import UserError
from kube32.contract import NAMES, limits_for
from kube32.system import shell
from kube32_build.device import storing
from kube32_build.device.console import Answer, Console, shown
from kube32_build.device.diagnosis import Diagnosis, is_safe_boot
from kube32_build.device.errors import Exit
from kube32_build.device.identity import Connection, wsl_advice
from kube32_build.device.ports import Port
from kube32_build.link import control, lookup, provisioning
from kube32_build.link.records import Record

ANSWER_S = 5
OLD_FIRMWARE = "this board's firmware has no control plane; update it with kube32-build flash BOARD"
_NO_LINK = "this board's firmware has no USB link; update it with kube32-build flash BOARD"
_BOARD_URL = re.compile(r"Boards reach it at (https://\S+)")
_URL, _TOKEN, _NAME = (
    re.compile(rf"{what}") for what in (r"https?://\S+", r"--token[ =](\S+)", r"--name[ =](\S+)")
)
_NETWORK_BYTES, _LEAST_PASSWORD, _MOST_PASSWORD = 32, 8, 63
_RAW_KEY = re.compile(r"[0-9a-fA-F]{64}")
_NODE_NAME = re.compile(r"[a-z0-9]([a-z0-9.-]*[a-z0-9])?")
_SERVER = re.compile(r"https?://[\w.-]+(?::(\d{1,5}))?(?:/[!-~]*)?", re.ASCII)
_UNTYPABLE = re.compile(r"[\x00-\x1f\x7f\ud800-\udfff]")
_ATTEMPTS = 3
# States that waiting does not change. Firmware without `reason` reports them only as text.
_FINAL_REASONS = (NAMES.console_wrong_cluster, NAMES.console_wrong_role, NAMES.console_unreadable)
_FINAL_STATES = (
    "this board has no memory for TLS",
    "this board was told to be a control plane",
    "the control plane's storage is unreadable",
    "is not the control plane that the token is of",
)
_FINAL_NETWORK_STATES = ("unconfigured", "not-found", "wrong-password", "wrong-security")
# A final state must last this long: a board may still report its old state just after REBOOT.
CONFIRM_S = 2.0


@dataclass(frozen=True, slots=True)
class Settings:
    """What a board is to know. Empty: it stays as it is there."""

    network: str = ""
    password: str = ""
    name: str = ""
    url: str = ""
    token: str = ""
    control_plane: bool = False
    plain: int | None = None
    """The port of a control plane's plaintext listener; 0 disables it."""
    change_role: bool = False
    """Whether a role change may delete pods or a cluster."""
    usb: bool = False
    """Whether the board changes to the USB link. `provision` chooses its ports, and stores them."""

    def commands(self) -> list[str]:
        """The console commands that store them.

        Wi-Fi is last: starting the radio writes to flash, and a UART can lose bytes meanwhile.
        """
        return [
            *([f"ROLE:{CONTROL_PLANE}"] if self.control_plane else []),
            *([f"PLAIN:{self.plain or ''}"] if self.plain is not None else []),
            *([f"NAME:{self.name}"] if self.name else []),
            *([f"API:{self.url}"] if self.url else []),
            *([f"TOKEN:{self.token}"] if self.token else []),
            *(["ROLE:worker"] if self.url and self.change_role else []),
            *([_wifi_command(self)] if self.network else []),
        ]


def _raw(text: str) -> bytes:
    """The bytes that were on the command line: an SSID need not be UTF-8."""
    return text.encode("utf-8", "surrogateescape")


def _needs_hex(settings: Settings) -> bool:
    return ":" in settings.network or bool(_UNTYPABLE.search(settings.network + settings.password))


def _wifi_command(settings: Settings) -> str:
    if _needs_hex(settings):
        return f"WIFIHEX:{_raw(settings.network).hex()}:{_raw(settings.password).hex()}"
    return f"WIFI:{settings.network}:{settings.password}"


def check(settings: Settings) -> None:
    """Raises UserError if a board could not take these settings as they are."""
    limits = limits_for("board")
    if _UNTYPABLE.search(settings.name + settings.url + settings.token):
        raise _wrong(
            "the name, URL or token contains a character that cannot be sent over the serial console"
        )
    if settings.network:
        _check_wifi(settings.network, settings.password)
    if settings.name and (
        len(settings.name) > limits.node_name_chars or not _NODE_NAME.fullmatch(settings.name)
    ):
        raise _wrong(
            f'invalid node name "{settings.name}": use at most {limits.node_name_chars} characters from a-z, 0-9, '
            '"-" and ".", beginning and ending with a letter or digit'
        )
    if settings.control_plane and settings.url:
        raise _wrong("a control plane cannot join a cluster; give either --control-plane or a URL")
    if settings.url or settings.token:
        _check_cluster(settings.url, settings.token)
    if settings.usb:
        _check_link(settings)
    for command in settings.commands():
        if len(f"K32_CMD:{storing.with_checksum(command)}".encode()) > limits.console_line_bytes:
            raise _wrong(
                f"the {command.partition(':')[0]} setting exceeds the console's line limit of "
                f"{limits.console_line_bytes} bytes"
            )


def _check_wifi(network: str, password: str) -> None:
    if "\0" in network or len(_raw(network)) > _NETWORK_BYTES:
        raise _wrong(
            f'the Wi-Fi SSID "{shown(_raw(network))}" has a NUL character or more than {_NETWORK_BYTES} bytes'
        )
    is_passphrase = _LEAST_PASSWORD <= len(_raw(password)) <= _MOST_PASSWORD and "\0" not in password
    if password and not is_passphrase and not _RAW_KEY.fullmatch(password):
        raise _wrong(
            f"a Wi-Fi password must have {_LEAST_PASSWORD} to {_MOST_PASSWORD} bytes, or 64 hex digits"
        )


def _check_link(settings: Settings) -> None:
    if settings.plain:
        raise _wrong("a control plane on the USB link has no plaintext listener; leave out --plain")
    if settings.url:
        provisioning.server_of(settings.url)


def _check_cluster(url: str, token: str) -> None:
    server = _SERVER.fullmatch(url)
    if url and (server is None or (server[1] and not 0 < int(server[1]) < 65536)):
        raise _wrong(
            f'"{url}" is not the address of a control plane, such as https://192.168.1.5:6443 (IPv4 or a host name)'
        )
    if not url or not token:
        raise _wrong("a control plane's URL and token must be given together; kube32-sim invite prints both")
    if not token.isascii() or " " in token or (url.startswith("https:") and "." not in token):
        raise _wrong("invalid token: use the one that kube32-sim invite or kube32-cli node add prints")


def _wrong(text: str) -> UserError:
    return UserError(text)


def read_invitation(text: str) -> Settings:
    """What `kube32-sim invite` or `kube32-cli node add` printed. Raises UserError if neither did."""
    url, token, name = _URL.search(text), _TOKEN.search(text), _NAME.search(text)
    if url is None or token is None:
        raise _wrong(
            "standard input has no URL with a --token; pipe in the output of kube32-sim invite or kube32-cli node add"
        )
    by_name = _BOARD_URL.search(text)
    return Settings(url=by_name[1] if by_name else url[0], token=token[1], name=name[1] if name else "")


def provision(port: Port, settings: Settings, patience_s: float) -> dict[str, str]:
    """Stores the settings, restarts the board and returns its STATUS: see `succeeded`. Raises UserError.

    Returns as soon as the board has succeeded or cannot succeed, and after `patience_s` at the latest.
    """
    check(settings)
    # Firmware without checked settings reveals a damaged name only after its restart.
    for _ in range(_ATTEMPTS):
        port, facts = _apply(port, settings, patience_s)
        if not settings.name or facts.get("node", settings.name) == settings.name:
            return facts
    raise UserError(
        f'the board has the name "{facts["node"]}" instead of "{settings.name}"; check its USB cable, '
        "and run this again",
        Exit.NOT_SEEN,
    )


def _apply(port: Port, settings: Settings, patience_s: float) -> tuple[Port, dict[str, str]]:
    with Connection(port) as console:
        link = _store_with_link(console, settings)
        began = time.monotonic()
        _reboot(console)
    port = console.port
    if link is not None:
        control.start(link)
    facts = await_result(port, began, patience_s, settings)
    if link is not None and _reason(facts) == NAMES.console_ready:
        _await_link(link, max(began + patience_s - time.monotonic(), ANSWER_S))
    if settings.network and (former := lookup.known(port)):
        _warn_of_workers(former, settings.network)
        control.forget(former)
    return port, facts


def _reboot(console: Connection) -> None:
    """A board that saves its pods is silent too, so the command is repeated only if the board has not restarted."""
    began, losses = time.monotonic(), console.losses
    for _ in range(_ATTEMPTS):
        answer = console.ask("REBOOT", ANSWER_S)
        if answer is not None and answer.refused:
            raise UserError(f"the settings are stored, but the board rejected {answer.text}", Exit.NOT_SEEN)
        if answer is not None or console.losses > losses:  # the chip's own USB is gone before it answers
            return
        status = _status_unless_lost(console)
        if status is None or _reason(status) == NAMES.console_restarting:
            return
        if "uptimeMs" in status and lives_since(began, status):
            return


def _status_unless_lost(console: Connection) -> dict[str, str] | None:
    """None if the port vanishes, or the board stays silent."""
    losses = console.losses
    for _ in range(2 * _ATTEMPTS):
        status = console.status(ANSWER_S / 5)
        if status is not None or console.losses > losses:
            return status
    return None


def _warn_of_workers(plane: Record, network: str) -> None:
    for worker in provisioning.workers_of(plane):
        print(
            f"warning: the worker at {worker.port.path} reached this control plane through its USB link, which it "
            f"has left. To keep that worker in the cluster, run kube32-build setup --wifi {shell.quote(network)} "
            f"--port {shell.quote(worker.port.path)}",
            file=sys.stderr,
        )


def _await_link(link: Record, timeout_s: float) -> None:
    """A control plane is ready without a computer, so its state does not show that the link works."""
    facts = control.await_up(link, timeout_s)
    if link.main_port not in facts.get("listening", ()):
        problem = facts.get("problem") or "see kube32-build link status"
        raise UserError(f"the board is ready, but its USB link is not: {problem}", Exit.NOT_SEEN)


def _store_with_link(console: Connection, settings: Settings) -> Record | None:
    """Returns the saved record of the board's USB link, if it will use one."""
    status = await_status(console, ANSWER_S)
    is_linked = provisioning.is_linked(status)
    names_role = bool(settings.url) or settings.control_plane
    is_worker = status.get("role") != CONTROL_PLANE
    if is_linked and settings.network and is_worker and not names_role:
        raise _wrong(
            "on Wi-Fi, this worker needs another address of its control plane: run kube32-build setup --wifi NETWORK"
        )
    stays_linked = is_linked and not settings.network and (names_role or lookup.known(console.port))
    if not (settings.usb or stays_linked):
        _store_checked(console, settings, status)
        return None
    _check_link(settings)
    if not is_linked and not _knows(console, "LINK"):
        raise UserError(_NO_LINK, Exit.BOARD)
    facts = _network(console) | status
    control_plane = settings.control_plane or not is_worker
    link = provisioning.planned(console.port, facts, settings.url, control_plane=control_plane)
    link = replace(link, node=settings.name or link.node)
    if not control_plane and not link.server:
        raise _wrong("--usb needs --control-plane, or the URL and token of a cluster on this computer")
    _store_checked(console, settings, status, [f"LINK:{link.setting}"])
    link.save()
    return link


def _network(console: Console) -> dict[str, str]:
    """The board's NET, once it has reported the same link ports twice."""
    facts: dict[str, str] = {}
    for attempt in range(2 * _ATTEMPTS):
        previous, answer = facts, ask(console, "NET", ANSWER_S)
        facts = answer.facts if answer else {}
        if attempt and facts.get("linkPorts") == previous.get("linkPorts"):
            break
    return facts


def store(console: Console, settings: Settings) -> None:
    """Stores the settings, which apply after a restart. Raises UserError."""
    _store_checked(console, settings, await_status(console, ANSWER_S))


def _store_checked(
    console: Console, settings: Settings, status: dict[str, str], further: Sequence[str] = ()
) -> None:
    if (settings.url or settings.control_plane) and not settings.change_role:
        check_role(settings.control_plane, status)
    _check_firmware(console, settings)
    # The clock survives the restart, so the cluster's first objects have timestamps.
    clock = [f"TIME:{int(time.time())}"] if settings.control_plane else []
    store_commands(console, [*settings.commands(), *further, *clock], status)


def check_role(control_plane: bool, status: dict[str, str]) -> None:
    """Raises UserError if the wanted role would delete the cluster or the pods of a board with this STATUS."""
    if (status.get("role") == CONTROL_PLANE) == control_plane:
        return
    if not control_plane:
        raise UserError(
            "this board is a control plane, and making it a worker deletes its cluster; to confirm, run "
            "kube32-build provision URL --token TOKEN --change-role",
            Exit.BOARD,
        )
    if status.get("pods", "0") != "0":
        raise UserError(
            "this board runs pods as a worker: first run "
            f"kubectl drain {status.get('node', 'NODE')} in its cluster, "
            "or discard the pods with kube32-build provision --control-plane --change-role",
            Exit.BOARD,
        )


def succeeded(settings: Settings, facts: dict[str, str]) -> bool:
    """Whether the board has joined the cluster, or else the Wi-Fi, that it was given. If not, "state" says why."""
    if settings.url or settings.control_plane:
        return _reason(facts) in (None, NAMES.console_ready)
    return not settings.network or facts.get("networkState", "up") == "up"


def ask(console: Console, command: str, timeout_s: float) -> Answer | None:
    """Repeats a command that gets no answer: a board that is booting or writing flash can miss it."""
    for _ in range(_ATTEMPTS):
        if answer := console.ask(command, timeout_s):
            return answer
    return None


def await_status(console: Console, patience_s: float) -> dict[str, str]:
    """The board's STATUS. Raises UserError if it gives none."""
    for _ in range(2 * _ATTEMPTS):
        if (status := console.status(patience_s / 2)) is not None:
            return status
    if console.diagnosis.cause:
        raise UserError(console.diagnosis.explained("the board is not responding"), Exit.BOARD)
    if console.shows_kube32 or console.unreadable:
        raise UserError(
            "the board gave no complete STATUS. Check the cable and run this again, "
            "or replace its firmware with kube32-build flash BOARD",
            Exit.BOARD,
        )
    raise UserError(
        "the board is not responding on its console. If it does not run Kube32 yet, run kube32-build flash BOARD",
        Exit.BOARD,
    )


def _check_firmware(console: Console, settings: Settings) -> None:
    """Refuses settings that the board's firmware cannot store, before anything is written."""
    if settings.control_plane and not _knows(console, "KUBECONFIG"):
        raise UserError(OLD_FIRMWARE, Exit.BOARD)
    is_unusual = settings.network and (_needs_hex(settings) or _RAW_KEY.fullmatch(settings.password))
    if is_unusual and not _knows(console, "WIFIHEX"):
        raise UserError(
            "this board's firmware cannot store a key of 64 hex digits, an SSID with a colon, or "
            "unprintable bytes in an SSID or password; update it with kube32-build flash BOARD",
            Exit.BOARD,
        )


def _knows(console: Console, command: str) -> bool:
    """The refusal of "?" lists all commands. It is long and can be damaged, so only a repeated list proves a lack."""
    lists = set()
    for _ in range(2 * _ATTEMPTS):
        if (known := console.ask("?", ANSWER_S / 2)) is None:
            continue
        if f"K32_CMD:{command}" in known.text or known.text in lists:
            return f"K32_CMD:{command}" in known.text
        lists.add(known.text)
    raise UserError(
        "the board gave no intact list of its commands; check the cable, and run this again", Exit.BOARD
    )


def store_commands(console: Console, commands: Sequence[str], status: dict[str, str]) -> None:
    """Stores settings on the board with this STATUS. Raises UserError."""
    stored: list[str] = []
    try:
        for command in commands:
            verb = command.partition(":")[0]
            answer = storing.store(console, command, status, ANSWER_S)
            if answer is None:
                problem = f"the board did not confirm {verb} in several attempts; check its USB cable"
                raise UserError(problem, Exit.BOARD)
            if answer.refused:
                raise UserError(f"the board rejected {answer.text}", Exit.BOARD)
            stored.append(verb)
            if answer.restarts:
                await_status(console, 2 * ANSWER_S)
    except UserError as error:
        if not stored:
            raise
        raise UserError(
            f"{error}; the board has stored only {', '.join(stored)}, so run the command again",
            Exit.BROKEN_OFF,
        ) from None


def _is_final(settings: Settings, facts: dict[str, str]) -> bool:
    if facts.get("networkState") in _FINAL_NETWORK_STATES:
        return True
    if not (settings.url or settings.control_plane):
        return False
    if is_safe_boot(facts):
        return True
    if "reason" in facts:
        return facts["reason"] in _FINAL_REASONS
    return any(text in facts.get("state", "") for text in _FINAL_STATES)


def _reason(facts: dict[str, str]) -> str | None:
    """The state as a code. For "ready" and "restarting", the text is the same as the code."""
    return facts.get("reason", facts.get("state"))


def await_result(port: Port, began: float, patience_s: float, settings: Settings) -> dict[str, str]:
    """The board's STATUS after the restart that was requested at `began`."""
    facts: dict[str, str] = {}
    final_since: float | None = None
    diagnosis = Diagnosis()
    while time.monotonic() < began + patience_s and not diagnosis.is_looping:
        try:
            with Connection(port, diagnosis) as console:
                while time.monotonic() < began + patience_s and not diagnosis.is_looping:
                    status = console.status(1)
                    if status and lives_since(began, status):
                        facts, now = status, time.monotonic()
                        diagnosis.read_status(facts)
                        final_since = (final_since or now) if _is_final(settings, facts) else None
                        if succeeded(settings, facts) or (final_since and now - final_since >= CONFIRM_S):
                            return facts
                    time.sleep(0.2)
        except UserError as error:
            if error.code != Exit.PORT:
                raise UserError(f"the settings are stored, but {error}", Exit.NOT_SEEN) from None
        time.sleep(0.2)
    if diagnosis.is_looping or (diagnosis.cause and not facts):
        raise UserError(
            diagnosis.explained("the settings are stored, but the board does not start"), Exit.NOT_SEEN
        )
    if not facts:
        raise UserError(
            "the settings are stored, but the board did not respond after rebooting; check its output with "
            f"kube32-build monitor{wsl_advice()}",
            Exit.NOT_SEEN,
        )
    return facts


def lives_since(began: float, facts: dict[str, str]) -> bool:
    """Whether these facts are of a node that started after that moment, as far as it tells."""
    if _reason(facts) == NAMES.console_restarting:
        return False
    uptime = facts.get("uptimeMs", "0")
    return not uptime.isdecimal() or int(uptime) <= (time.monotonic() - began) * 1000
