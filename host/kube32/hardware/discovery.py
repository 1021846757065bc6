"""I2C discovery: turns the addresses that answer on bus 0 into Node labels. As in the firmware's discovery.cpp."""

import logging

from kube32.contract import text
from kube32.contract.hardware import NAMES, SETTINGS
from kube32.hardware.board import Board
from kube32.hardware.errors import NODEV, TIMEOUT
from kube32.model.objects import Obj

_LOG = logging.getLogger(__name__)
_ADDRESSES, _MUXES, _CHANNELS = (
    range(SETTINGS["i2c-device"][field][0], SETTINGS["i2c-device"][field][1] + 1)
    for field in ("addr", "mux", "channel")
)
_BUS = "bus-0"


def default_scan(listed: dict[str, Obj]) -> str:
    """The setting for a board that was given these parts. It is safe to scan a bus whose parts were listed."""
    mux = listed.get("pahub", {}).get("address", 0)
    return hex(mux) if mux in _MUXES else "true" if any("pin" not in part for part in listed.values()) else ""


class Discovery:
    """The scans of one board."""

    def __init__(self, board: Board) -> None:
        self._board = board
        self._missed: set[str] = set()
        self._has_reported_setting = False

    def label_changes(self, labels: dict[str, str]) -> dict[str, str | None]:
        """Scans if that is allowed. A busy part may miss one probe, so a label is removed at the second miss.

        The label of an address that a pod holds stays as it is: with a loose contact, it would wear the flash.
        """
        with self._board.lock:
            devices = [claim.allocation.device for claim in self._board.claims]
            muxes = self._plan(labels.get(NAMES.label_i2c_scan, self._board.default_scan))
            found = self._scan(muxes) if muxes is not None and self._is_usable() else None
        if found is None:
            return {}
        known = {name for name in map(_label, _ADDRESSES) if labels.get(name, "").startswith(_BUS)}
        missing = known - found.keys()
        gone, self._missed = missing & self._missed, missing
        held = labels.keys() & {_label(device["addr"]) for device in devices if device and device["bus"] == 0}
        changes = dict.fromkeys(gone) | dict(found.items() - labels.items())
        return {name: value for name, value in changes.items() if name not in held}

    def _plan(self, setting: str) -> set[int] | None:
        """The multiplexers to scan behind, or None if the bus must not be scanned.

        Only those that a pod or the owner named: selecting a channel is a write, and sensors have the same addresses.
        """
        muxes = {mux for mux in _MUXES if setting == hex(mux)}
        if not muxes and setting not in ("", "true"):
            if setting != "false" and not self._has_reported_setting:
                self._has_reported_setting = True
                _LOG.warning(text.hardware.bad_scan_setting(label=NAMES.label_i2c_scan))
            return None
        devices = [claim.allocation.device for claim in self._board.claims]
        named = {device["mux"] for device in devices if device and device["bus"] == 0}
        return muxes | named.intersection(_MUXES) if setting or named else None

    def _is_usable(self) -> bool:
        """Whether both lines are high, and free or shared by address as bus 0."""
        board = self._board
        pins = board.layout.i2c.get("0", [])
        for held in (claim.allocation for claim in board.claims):
            bus = held.buses["i2c-bus-0"] if held.device is not None and held.device["bus"] == 0 else None
            is_shared = bus is not None and [bus["sda"], bus["scl"]] == list(pins)
            if not is_shared and ("i2c-bus-0" in held.buses or held.pins.intersection(pins)):
                return False
        return bool(pins) and all(board.pins[pin].outside is not False for pin in pins)

    def _scan(self, muxes: set[int]) -> dict[str, str] | None:
        """Each address is labelled with the first segment on which it answers. None if the bus is stuck."""
        found: dict[str, str] = {}
        # One probe of an empty address shows a stuck bus as well as all of them.
        addresses = sorted({_ADDRESSES[0], *self._board.parts.addresses.intersection(_ADDRESSES)})
        for mux, channel in [(-1, -1), *((mux, channel) for mux in sorted(muxes) for channel in _CHANNELS)]:
            if mux >= 0 and found.get(_label(mux)) != _BUS:
                continue
            for address in addresses:
                result = self._board.transfer({"addr": address, "mux": mux, "channel": channel}, b"", 0)
                if result == TIMEOUT:
                    return None
                if result != NODEV:
                    found.setdefault(_label(address), _BUS if mux < 0 else f"{_BUS}.mux-{mux:x}.{channel}")
        return found


def _label(address: int) -> str:
    return f"{NAMES.label_i2c_prefix}{address:02x}"
