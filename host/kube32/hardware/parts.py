"""The simulated parts on I2C bus 0 and on single pins. As in models/i2c_parts.cpp."""

import math
import re
import struct
import time
from collections.abc import Callable, Collection

from kube32.contract import text
from kube32.contract.hardware import HARDWARE_LIMITS
from kube32.hardware import forwarded_parts
from kube32.hardware.errors import IO, NODEV, TIMEOUT, InputError, bad_input, no_input
from kube32.hardware.mfrc522 import Mfrc522, Tag
from kube32.hardware.peers import Peer
from kube32.hardware.sensors.aht20 import Aht20
from kube32.hardware.sensors.bh1750 import Bh1750
from kube32.hardware.sensors.bosch import Bmx280
from kube32.hardware.sensors.hx711 import Hx711
from kube32.hardware.sensors.oled import Sh1106, Ssd1306
from kube32.hardware.sensors.sensirion import Scd4x, Sht3x, Sht4x
from kube32.hardware.sensors.sensor import I2cSensor, Sensor
from kube32.hardware.sensors.single_wire import Dht11, Dht22, Ds18b20, WireSensor, _SharedLine
from kube32.model.hardware.parts import REGISTERS
from kube32.model.objects import Obj

_STATUS, _GAS, _CTRL_GAS, _CTRL_MEAS, _RESET = 0x1D, 0x2C, 0x71, 0x74, 0xE0
_RAW, _GRAMS, _LED, _GAP, _TARE, _CENTIGRAMS, _OWN_ADDRESS = 0x00, 0x10, 0x30, 0x40, 0x50, 0x60, 0xFF
_RAW_WHEN_EMPTY, _RAW_PER_CENTIGRAM = 1 << 23, 4
_TAG = re.compile(r"none|[0-9a-fA-F]{8}([0-9a-fA-F]{6}){0,2}")


class _Table:
    """The first byte written selects a register, and every access advances to the next."""

    def __init__(self, definition: Obj) -> None:
        self.address: int = definition["address"]
        self.channel: int = definition["channel"]
        self.pin: int = definition.get("pin", -1)
        self.values: dict[str, Obj] = definition["values"]
        self.state = "ok"
        self.registers = bytearray.fromhex(definition["registers"]).ljust(REGISTERS, b"\0")
        self.pointer = 0
        self.values_changed()

    @property
    def place(self) -> dict[str, int]:
        return {"pin": self.pin} if self.pin >= 0 else {"address": self.address, "channel": self.channel}

    def power_on(self) -> None:
        pass

    def transfer(self, data: bytes, count: int) -> bytes | int:
        if data:
            self.write(data)
        return self.read(count)

    def values_changed(self) -> None:
        self._store_values()

    def _store_values(self) -> None:
        for value in self.values.values():
            first, size = value["register"], value["bytes"]
            raw = math.floor(value["value"] * value["scale"] + value["offset"] + 0.5)
            self.registers[first : first + size] = (raw % 256**size).to_bytes(size, "big")

    def _advance(self) -> int:
        current, self.pointer = self.pointer, (self.pointer + 1) % REGISTERS
        return current

    def write(self, data: bytes) -> None:
        self.pointer = data[0]
        for byte in data[1:]:
            self.registers[self._advance()] = byte

    def read(self, count: int) -> bytes:
        return bytes(self.registers[self._advance()] for _ in range(count))


class _Multiplexer(_Table):
    """Its one register, `pointer`, has a bit for each connected channel."""

    def write(self, data: bytes) -> None:
        self.pointer = data[-1]

    def read(self, count: int) -> bytes:
        return bytes([self.pointer]) * count


class _Bme688(_Table):
    """Writes are pairs of register and value. It measures once when forced mode is set, and then sleeps again."""

    def values_changed(self) -> None:
        pass

    def write(self, data: bytes) -> None:
        self.pointer, registers = data[::2][-1], self.registers
        for target, value in zip(data[::2], data[1::2], strict=False):
            if (target, value) == (_RESET, 0xB6):
                registers[:0x76] = bytes(0x76)
            elif target == _CTRL_MEAS and value & 3 == 1:
                self._store_values()
                registers[target], registers[_STATUS] = value & 0xFC, 0x80
                registers[_GAS : _GAS + 2] = 0x80, 0x3A if registers[_CTRL_GAS] & 0x20 else 0x0A  # 62.5 kOhm
            elif 0x50 <= target <= 0x75:
                registers[target] = value


class _MiniScale(_Table):
    """The table holds the load, from which the unit computes its readings. A write sets the LED or tares."""

    _tare = 0

    def _load(self) -> int:
        return int.from_bytes(self.registers[_CENTIGRAMS : _CENTIGRAMS + 4], "big", signed=True)

    def write(self, data: bytes) -> None:
        self.pointer = data[0]
        for target, byte in enumerate(data[1:], data[0]):
            if (target, byte) == (_TARE, 1):
                self._tare = self._load()
            for value in self.values.values():
                if _LED <= target < _LED + 3 and value["register"] == target:
                    value["value"] = byte
        self._store_values()

    def read(self, count: int) -> bytes:
        shown, load = bytearray(self.registers), self._load()
        struct.pack_into("<I", shown, _RAW, (_RAW_WHEN_EMPTY + load * _RAW_PER_CENTIGRAM) % 2**32)
        struct.pack_into("<f", shown, _GRAMS, (load - self._tare) / 100)
        struct.pack_into("<f", shown, _GAP, _RAW_PER_CENTIGRAM * 100)
        struct.pack_into("<I", shown, _CENTIGRAMS, (load - self._tare) % 2**32)
        shown[_OWN_ADDRESS] = self.address
        return bytes(shown[self._advance()] for _ in range(count))


class _Reader(_Table):
    """All bytes of an access belong to one register."""

    def __init__(self, definition: Obj) -> None:
        super().__init__(definition)
        self.chip = Mfrc522()

    def write(self, data: bytes) -> None:
        self.pointer = data[0] & 0x3F
        for byte in data[1:]:
            self.chip.write(self.pointer, byte)

    def read(self, count: int) -> bytes:
        return bytes(self.chip.read(self.pointer) for _ in range(count))


class _SensorPart(_Table):
    """A part whose model is in `sensors`. It loses its state when it is unplugged."""

    def __init__(self, definition: Obj, clock: Callable[[], float]) -> None:
        super().__init__(definition)
        self._model, self._clock = _SENSORS[definition["model"]], clock
        self.power_on()

    def power_on(self) -> None:
        self.sensor = self._model(self.values, bytes(self.registers), self._clock)

    def values_changed(self) -> None:
        pass

    def transfer(self, data: bytes, count: int) -> bytes | int:
        return self.sensor.transfer(data, count) if isinstance(self.sensor, I2cSensor) else NODEV


_SENSORS: dict[str, type[Sensor]] = {
    "aht20": Aht20,
    "bh1750": Bh1750,
    "bme280": Bmx280,
    "bmp280": Bmx280,
    "dht11": Dht11,
    "dht22": Dht22,
    "ds18b20": Ds18b20,
    "hx711": Hx711,
    "scd4x": Scd4x,
    "sh1106": Sh1106,
    "sht3x": Sht3x,
    "sht4x": Sht4x,
    "ssd1306": Ssd1306,
}
_MODELS = {
    "registers": _Table,
    "pca9548a": _Multiplexer,
    "bme688": _Bme688,
    "miniscale": _MiniScale,
    "mfrc522": _Reader,
}


class Parts:
    """Methods that change parts raise InputError, and change nothing then."""

    def __init__(self, free_pins: Collection[int] = (), clock: Callable[[], float] = time.monotonic) -> None:
        self._free_pins = free_pins
        self._clock = clock
        self._parts: dict[str, _Table] = {}
        self.peers: dict[int, Peer] = {}  # by address; one hides the part there
        self.stretched_ms = 0
        """For how long the parts of a test have held the clock low, since a caller reset this."""

    def define(self, name: str, definition: Obj) -> None:
        """Adds or replaces a part from its normalized definition."""
        model = definition["model"]
        part = _SensorPart(definition, self._clock) if model in _SENSORS else _MODELS[model](definition)
        if part.pin >= 0 and part.pin not in self._free_pins:
            raise InputError("BadRequest", text.hardware.no_pin(pin=part.pin))
        serials = set(range(HARDWARE_LIMITS.part_count))
        for other_name, other in self._parts.items():
            if other_name != name and other.place == part.place:
                if (
                    model == "ds18b20"
                    and isinstance(other, _SensorPart)
                    and isinstance(other.sensor, Ds18b20)
                ):
                    serials.discard(other.registers[0])
                    continue
                taken = text.hardware.pin_taken if part.pin >= 0 else text.hardware.address_taken
                raise InputError("Conflict", taken(part=other_name))
        if len(self._parts.keys() | {name}) > HARDWARE_LIMITS.part_count:
            raise InputError("Conflict", text.hardware.many_parts(limit=HARDWARE_LIMITS.part_count))
        if model == "ds18b20":  # its first register distinguishes its ROM from the others on the pin
            part.registers[0] = min(serials)
            part.power_on()
        self._parts[name] = part

    def change(self, name: str, changes: Obj) -> None:
        """Sets its `state`, its values, and the `tag` on a reader."""
        part = self._find(name)
        numbers = dict(changes)
        state = numbers.pop("state", part.state)
        if state not in ("ok", "absent", "slow", "stuck"):
            raise bad_input("state", "ok, absent, slow or stuck")
        has_tag = isinstance(part, _Reader) and "tag" in numbers
        if has_tag and not (isinstance(tag := numbers.pop("tag"), str) and _TAG.fullmatch(tag)):
            raise bad_input("tag", text.hardware.tag_rule())
        for key, number in numbers.items():
            if (value := part.values.get(key)) is None:
                raise InputError("BadRequest", text.hardware.no_value(name=key))
            if type(number) not in (int, float) or not value["min"] <= number <= value["max"]:
                raise bad_input(key, f"{value['min']:.12g} to {value['max']:.12g}")
        if part.state == "absent":
            part.power_on()
        part.state = state
        if has_tag and isinstance(part, _Reader):
            part.chip.tag = Tag(bytes.fromhex(changes["tag"].replace("none", "")))
        for key, number in numbers.items():
            part.values[key]["value"] = number
        part.values_changed()

    def remove(self, name: str) -> None:
        """Forgets a part."""
        self._find(name)
        del self._parts[name]

    def _find(self, name: str) -> _Table:
        if name not in self._parts:
            raise no_input(f"parts/{name}")
        return self._parts[name]

    def transfer(self, address: int, data: bytes, count: int) -> bytes | int:
        """The bytes read, or an error of the pod ABI."""
        if answer := forwarded_parts.on_i2c(address, data, count):
            error, delay_ms, read = answer
            self.stretched_ms += delay_ms
            return error or read
        if address in self.peers:
            return self.peers[address].transfer(data, count)
        present = [part for part in self._parts.values() if part.state != "absent" and part.pin < 0]
        selections = [part.pointer for part in present if isinstance(part, _Multiplexer)]
        connected = [p for p in present if p.channel < 0 or any(bits >> p.channel & 1 for bits in selections)]
        responders = [part for part in connected if part.address == address]
        if any(p.state == "stuck" for p in connected) or any(p.state == "slow" for p in responders):
            return TIMEOUT
        if len(responders) != 1:
            return IO if responders else NODEV
        return responders[0].transfer(data, count)

    @property
    def addresses(self) -> set[int]:
        """Those at which a part or a peer may respond."""
        own = {part.address for part in self._parts.values()}
        return own | self.peers.keys() | forwarded_parts.i2c_addresses()

    def on_pin(self, pin: int) -> WireSensor | None:
        """What responds on a pin; None if a part holds the line low."""
        sensors = []
        for part in self._parts.values():
            if part.pin == pin and part.state == "stuck":
                return None
            if (
                isinstance(part, _SensorPart)
                and isinstance(part.sensor, WireSensor)
                and (part.pin, part.state) == (pin, "ok")
            ):
                sensors.append(part.sensor)
        return _SharedLine(sensors)

    def describe(self) -> Obj:
        """For the board's state."""
        return {
            name: {
                **part.place,
                "state": part.state,
                **({"tag": part.chip.tag.uid.hex() or "none"} if isinstance(part, _Reader) else {}),
                **(
                    {"screen": part.sensor.screen(is_powered=part.state != "absent")}
                    if isinstance(part, _SensorPart) and isinstance(part.sensor, Ssd1306)
                    else {}
                ),
                "values": {
                    key: {field: value[field] for field in ("value", "min", "max")}
                    for key, value in sorted(part.values.items())
                },
            }
            for name, part in sorted(self._parts.items())
        }
