"""Kube32 as its console and its USB link show it, for tests in virtual time, where k32node cannot run.

Its one service responds to a line with the node's name. A worker is ready once its control plane accepts a connection.
"""

import hashlib
import math
import struct
import time
import zlib

from kube32_build.link._session import Session

from kube32 import __version__
from kube32.contract import text
from kube32.formats.link_frames import LINK_LIMITS, NAMES, TYPE, VERSION, Decoder, Frame

_SETTINGS = ("NAME", "API", "TOKEN", "ROLE", "LINK", "BOARD", "TIME", "WIFI")
_KNOWN = ", ".join(f"K32_CMD:{verb}" for verb in ("STATUS", "NET", *_SETTINGS, "KUBECONFIG", "REBOOT"))
_BOOT_S, _TICK_S = 0.7, 0.25
_JOIN_STREAM = 2


class ScriptedKube32:
    """`mac` is what STATUS reports; k32node has none."""

    def __init__(self, name, mac=""):
        self.print = None
        self.mac, self.pods = mac, 0
        self.drivers = 0
        """How many of the pods are drivers."""
        self.settings = {"NAME": name}
        self.active = dict(self.settings)
        """The settings of this boot."""
        self.stored = []
        """Each setting that it has ever stored, as VERB:value."""
        self.checks_settings = True
        """Otherwise it is as 0.8.0: it stores what arrives, and takes an empty role for worker."""
        self.deleted_clusters = 0
        self.session, self.is_ready = None, False

    @property
    def name(self):
        return self.active["NAME"]

    @property
    def is_control_plane(self):
        return self.active.get("ROLE") == "control-plane"

    @property
    def ports(self):
        return [int(number) for number in self.active.get("LINK", "").split(":")[1:]]

    @property
    def main_port(self):
        return self.ports[self.is_control_plane]

    def boot(self):
        self.deleted_clusters += self.is_control_plane and self.settings.get("ROLE") != "control-plane"
        self.active = dict(self.settings)
        self._started_at = self._due = time.monotonic() + _BOOT_S
        self._decoder, self._is_up = Decoder(), False
        self.session, self.is_ready = None, False

    def halt(self):
        self.session, self.is_ready = None, False

    def descriptors(self):
        return []

    def poll(self, now):
        if now < self._due:
            return self._due
        if not self._is_up:
            self._is_up, self.is_ready = True, self.is_control_plane
            self._say(f"K32_BOOT:node={self.name} version={__version__}")
        if self.session is not None and (now - self._heard_at) * 1000 >= LINK_LIMITS.silence_ms:
            self.session = None
        if self.session is not None:
            self._join()
            self._flush(now)
            self._due = now + _TICK_S
        elif self.ports:
            self._say(NAMES.beacon)
            self._due = now + LINK_LIMITS.beacon_ms / 1000
        else:
            self._due = math.inf
        return self._due

    def receive(self, data):
        for item in self._decoder.feed(data):
            if self._is_up and not isinstance(item, Frame):
                self._answer(item.decode(errors="replace"))
            elif self._is_up and self.ports:
                self._take(item)

    def _say(self, *lines):
        self.print("".join(f"{line}\r\n" for line in lines).encode())

    def _answer(self, line):
        verb, colon, value = line.removeprefix("K32_CMD:").partition(":")
        queries = {"STATUS": self._status, "NET": self._network, "KUBECONFIG": self._kubeconfig}
        if not line.startswith("K32_CMD:"):
            self._say(text.console.no_command(known=_KNOWN))
        elif verb in queries:
            self._say(
                *(f"K32_{verb}:{name}={fact}" for name, fact in queries[verb]().items()), f"K32_OK:{verb}"
            )
        elif verb == "SET" and self.checks_settings:
            checksum, _, setting = value.partition(":")
            if checksum == f"{zlib.crc32(setting.encode()):08x}":
                self._store("SET:", *setting.split(":", 1))
            else:
                self._say(text.console.refused(command="SET", cause=text.roles.damaged()))
        elif colon and verb in _SETTINGS:
            self._store("", verb, value)
        elif verb == "BUDGET":
            is_worker = self.settings.get("ROLE") != "control-plane"
            cause = text.roles.budget_of_worker() if is_worker else text.roles.bad_budget(least=1, most=2)
            self._say(text.console.refused(command=verb, cause=cause))
        elif verb == "REBOOT":
            self._say("K32_OK:REBOOT")
            if self.session is not None:
                self.session.say_bye()
            self.boot()
        else:
            self._say(text.console.unknown(command=verb, known=_KNOWN))

    def _store(self, prefix, verb, value):
        is_role = value in ("worker", "control-plane") or not (value or self.checks_settings)
        if verb == "ROLE" and not is_role:
            self._say(text.console.refused(command=prefix + verb, cause=text.roles.unknown()))
            return
        self.settings[verb] = value
        self.stored.append(f"{verb}:{value}")
        if verb == "WIFI":
            self.settings.pop("LINK", None)
        self._say(f"K32_OK:{prefix}{verb}")

    def _status(self):
        role = "control-plane" if self.is_control_plane else "worker"
        facts = {"node": self.name, "role": role, "version": __version__}
        if self.is_ready or self.pods:
            facts |= {
                "uptimeMs": int((time.monotonic() - self._started_at) * 1000),
                "pods": self.pods,
                "statefulPods": self.pods - self.drivers,
                "tls": "on",
            }
        waiting = "joining" if "API" in self.active else text.board.no_server()
        facts |= {
            "state": "ready" if self.is_ready else waiting,
            "reason": "ready" if self.is_ready else "waiting",
        }
        if self.checks_settings:
            facts["settings"] = "checked"
        return facts | ({"link": "usb"} if self.ports else {}) | ({"mac": self.mac} if self.mac else {})

    def _network(self):
        if self.ports:
            return {"link": "usb", "linkPorts": ":".join(map(str, self.ports))}
        return {"network": self.settings["WIFI"].partition(":")[0]} if "WIFI" in self.settings else {}

    def _kubeconfig(self):
        port = self.main_port if self.ports else 6443
        facts = {"server": f"https://127.0.0.1:{port}", "token": "admin", "ca0": "Q0E=", "node": self.name}
        covered = "".join(f"{name}={value}\n" for name, value in facts.items())
        return facts | {"sha256": hashlib.sha256(covered.encode()).hexdigest()}

    def _take(self, frame):
        now = time.monotonic()
        if frame.type == TYPE.hello:
            self._welcome(frame.session)
        if self.session is None or frame.session != self.session.number:
            return
        self._heard_at, self._due = now, min(self._due, now + _TICK_S)
        if frame.type == TYPE.bye:
            self.session = None
            return
        if frame.type != TYPE.hello and self.session.receive(frame):
            self._serve(frame)
        self._flush(now)

    def _welcome(self, number):
        if self.session is None or self.session.number != number:
            self.session = Session(number, self.print, LINK_LIMITS.window_bytes)
            self.session.push(TYPE.ports, payload=struct.pack("<H", self.main_port))
            self._is_joining = False
        self.print(Frame(TYPE.welcome, number, payload=struct.pack("<BI", VERSION, 0)).encode())

    def _join(self):
        if "API" in self.active and not self.is_ready and not self._is_joining:
            self._is_joining = True
            self.session.push(TYPE.open, _JOIN_STREAM, struct.pack("<HB", 6443, 0) + b"127.0.0.1")

    def _serve(self, frame):
        if frame.stream == _JOIN_STREAM:
            self._is_joining = False
            if frame.type == TYPE.accept:
                self.is_ready = True
                self.session.push(TYPE.end, frame.stream)
        elif frame.type == TYPE.open:
            self.session.push(TYPE.accept, frame.stream)
        elif frame.type == TYPE.data and frame.payload.endswith(b"\n"):
            self.session.push(TYPE.data, frame.stream, self.name.encode())
            self.session.push(TYPE.end, frame.stream)

    def _flush(self, now):
        self.session.send_queued(now)
        self.session.send_signals(now)
