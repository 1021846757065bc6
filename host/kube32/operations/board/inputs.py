"""Makes a Device on a simulated board report a reading, by setting the part, voltage or level behind it."""

from collections.abc import Mapping

from kube32.client import simulated_parts
from kube32.client.board import RemoteBoard
from kube32.console.errors import UserError
from kube32.contract.hardware import HARDWARE_LIMITS
from kube32.model.objects import Obj, name_of, spec_of
from kube32.operations.board import actions
from kube32.rules.catalog import known

BOOLEANS = {"true": True, "false": False}


async def set_readings(board: RemoteBoard, device: Obj, values: Mapping[str, str]) -> None:
    """Values are as the Device reports them, after its calibration. Raises UserError, ApiError."""
    spec, name, described = spec_of(device), name_of(device), known(device)
    driver = "" if spec.get("image") else spec["driver"]
    measured = dict(uncalibrated(spec, reading, value) for reading, value in values.items())
    if driver == "chip-temp":
        await actions.set_values(board, "chip", measured)
    elif driver == "analog" and measured.keys() == {"voltage_v"}:
        volts = actions.number_of("voltage_v", measured["voltage_v"]) / described.setting("multiplier", 1)
        raw = round(volts * 1000 / HARDWARE_LIMITS.adc_full_scale_mv * HARDWARE_LIMITS.adc_max)
        if not 0 <= raw <= HARDWARE_LIMITS.adc_max:
            raise UserError(f"{name}: that would be {volts:.3g} V at its pin, which measures 0 to 3.1 V")
        await actions.set_values(board, "adc", {str(spec["pins"]["pin"] - 1): str(raw)})
    elif driver in ("button", "cover"):
        reading = "open" if driver == "cover" else next(iter(described.readings or ()))
        if measured.keys() != {reading} or measured[reading] not in BOOLEANS:
            raise UserError(f"{name}: give {reading}=true or {reading}=false")
        is_closed = BOOLEANS[measured[reading]] != (reading == "open")
        is_high = is_closed == (described.config.get("active") == "high")
        await actions.drive_pin(board, spec["pins"]["pin"], "high" if is_high else "low")
    elif driver == "analog":
        raise UserError(f"{name}: give one of its readings: {', '.join(described.readings or ())}")
    else:
        await simulated_parts.plug(board, [device])
        if not (part := simulated_parts.part_name(await board.state(), device)):
            raise UserError(
                f"the Device {name} has no simulated part; operate an output or a number with kube32-cli devices set, "
                "and send pulses to a meter"
            )
        await actions.set_values(board, part, measured)


def uncalibrated(spec: Obj, reading: str, value: str) -> tuple[str, str]:
    """The measured reading and its value."""
    for source, entry in spec.get("calibration", {}).items():
        if entry.get("name", source) == reading:
            (x0, x1), (y0, y1) = entry.get("from", (0, 1)), entry.get("to", (0, 1))
            wanted = actions.number_of(reading, value) - entry.get("offset", 0)
            return source, repr(x0 + (wanted - y0) * (x1 - x0) / (y1 - y0) if y1 != y0 else x0)
    return reading, value


async def set_target(
    board: RemoteBoard, target: str, values: Mapping[str, str], devices: Mapping[str, Obj]
) -> None:
    """`target` is one of `devices`, unless the board has an input or a part of that name."""
    if target in devices and target not in ("adc", "uart", "chip", *(await board.state()).get("parts", ())):
        await set_readings(board, devices[target], values)
    else:
        await actions.set_values(board, target, values)
