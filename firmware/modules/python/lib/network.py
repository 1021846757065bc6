"""The node manages the network, so a program's station is connected from the start."""

import _k32

_state = {"active": True, "connected": True}  # only as the program sees it

STA_IF, AP_IF = 0, 1
STAT_IDLE, STAT_CONNECTING, STAT_GOT_IP, STAT_NO_AP_FOUND, STAT_WRONG_PASSWORD = 1000, 1001, 1010, 201, 202


def _ignore(setting: object) -> None:
    if setting and "warned" not in _state:
        _state["warned"] = True
        print("network: settings have no effect, because the node manages the network")


def hostname(name: str = "") -> str:
    """The pod's name, which cannot be changed."""
    _ignore(name)
    return _k32.getenv("HOSTNAME", "")


class WLAN:
    """Settings have no effect. The access point is always off."""

    IF_STA, IF_AP, PM_NONE, PM_PERFORMANCE, PM_POWERSAVE = 0, 1, 0, 1, 2

    def __init__(self, interface_id: int = STA_IF) -> None:
        self._is_station = interface_id == STA_IF

    def active(self, is_active: bool | None = None) -> bool:
        """True for the station, unless the program has turned it off."""
        if is_active and not self._is_station:
            raise NotImplementedError("a pod has no access point: serve pages with kube32.route")
        if self._is_station and is_active is not None:
            _state.update(active=bool(is_active), connected=bool(is_active) and _state["connected"])
        return self._is_station and _state["active"]

    def connect(self, *arguments: object, **keywords: object) -> None:
        """The node's connection stays as it is."""
        _state.update(active=True, connected=True)

    def disconnect(self) -> None:
        """Changes only what the station reports."""
        if self._is_station:
            _state["connected"] = False

    def isconnected(self) -> bool:
        """True for the station, unless the program has disconnected it."""
        return self._is_station and _state["connected"]

    def config(self, param: str = "", **settings: object) -> bytes | str | None:
        """The "mac" is a locally administered address from machine.unique_id. Most other queries raise ValueError."""
        _ignore(settings)
        if param == "mac":
            import hashlib

            seed = _k32.getenv("CONFIG_KUBE32_ID") or _k32.getenv("DEVICE_NAME") or hostname()
            return b"\x02" + hashlib.sha256(seed).digest()[1:6]
        if param in ("hostname", "dhcp_hostname"):
            return hostname()
        if param:
            raise ValueError(f"a pod has no {param}: the node manages the network")
        return None

    def status(self, param: str = "") -> int:
        """STAT_GOT_IP for the station. The "rssi" is 0, because a pod has no radio."""
        if param == "rssi":
            return 0
        self.config(param)
        return STAT_GOT_IP if self.isconnected() else STAT_IDLE

    def ifconfig(self, addresses: tuple = ()) -> tuple[str, str, str, str]:
        """The node's address if the pod has a host port. Otherwise loopback: requests come through its Service."""
        _ignore(addresses)
        # deploy may enable: if ip := _k32.getenv("KUBE32_NODE_IP"): return ip, "255.255.255.0", ip, ip
        return "127.0.0.1", "255.0.0.0", "127.0.0.1", "127.0.0.1"

    def ipconfig(self, param: str = "", **settings: object) -> tuple[str, str] | None:
        """The same for "addr4"."""
        return self.ifconfig()[:2] if param == "addr4" else self.config(param, **settings)
