"""The text of `kube32-cli board NODE show`."""

from collections.abc import Iterator

from kube32.model.objects import Obj
from kube32.operations.board import signals


def summary(state: Obj) -> Iterator[str]:
    """One line for each pin and device."""
    rows = list(_rows(state))
    width = max((len(value) for _, value, owners in rows if owners), default=0)
    for name, value, owners in rows:
        yield f"{name:9} {value:{width}}  {', '.join(owners)}".rstrip()


def _rows(state: Obj) -> Iterator[tuple[str, str, list[str]]]:
    yield "Board", state["board"] + " (simulated)" * state["simulated"], []
    for pin in state["pins"]:
        yield f"GPIO {pin['pin']}", _pin(pin, state), pin["owners"]
    if led := state.get("led"):
        yield "LED", led["color"], led["owners"]
    if display := state.get("display"):
        yield "Display", f"{display['width']}x{display['height']}", display["owners"]
    if keyboard := state.get("keyboard"):
        yield "Keyboard", "in use" if keyboard["owners"] else "idle", keyboard["owners"]
    if speaker := state.get("speaker"):
        tones = [f"{tone['hz']} Hz, {tone['ms']} ms" for tone in speaker["tones"]]
        yield "Speaker", tones[-1] if tones else "no tones", speaker["owners"]
    if "batteryPercent" in state:
        yield "Battery", f"{state['batteryPercent']}%", []
    if "milliDegrees" in state:
        yield "Chip", f"{state['milliDegrees'] / 1000:.1f} C", []
    for name, part in state.get("parts", {}).items():
        place = f"{name}:{part['pin']}" if "pin" in part else f"{name}:{part['address']:#04x}"
        place += f"@{part['channel']}" if part.get("channel", -1) >= 0 else ""
        values = (f"{key}={value['value']:g}" for key, value in part["values"].items())
        tag = [f"tag={part['tag']}"] if "tag" in part else []
        yield "Part" if "pin" in part else "I2C", " ".join([place, part["state"], *tag, *values]), []
    for port, sent in state.get("uart", {}).items():
        yield f"UART {port}", f"sent {repr(bytes.fromhex(sent))[1:]}", []
    if frame := state.get("infrared"):
        yield (
            "Infrared",
            f"{len(frame['durations'])} pulses at {frame['carrier']} Hz on GPIO {frame['pin']}",
            [],
        )
    yield from signals.rows(state)
    for warning in state.get("warnings", ()):
        yield "Warning", warning, []


def _pin(pin: Obj, state: Obj) -> str:
    if pin["mode"] == "pwm":
        return f"pwm {pin['hz']} Hz, {pin['duty'] / 65535:.0%} duty"
    if pin["mode"] == "adc" and "adc" in state:
        return f"adc {state['adc'][str(pin['pin'] - 1)]}"
    return f"{pin['mode']}, {'high' if pin['level'] else 'low'}" if "level" in pin else str(pin["mode"])
