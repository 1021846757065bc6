"""The virtual board's stream and inputs. They use the node's `hardware` endpoint with the user's permissions."""

import asyncio
import base64
from collections.abc import AsyncGenerator, Sequence

import orjson
from aiohttp import web

from kube32.client.api import ApiError
from kube32.client.board import RemoteBoard, part_screens
from kube32.client.simulated_parts import part_name
from kube32.contract.hardware import ARROW_CODES, KEYBOARD
from kube32.model.objects import Obj, name_of

_FRAME_S = 1 / 60
_PHYSICAL_FRAME_S = 0.25  # each request takes CPU time from the board's pods


async def frames(board: RemoteBoard, devices: Sequence[Obj] = ()) -> AsyncGenerator[bytes, None]:
    """JSON lines: the key layout, then each state, with the pixels if they have changed. An error ends them."""
    yield orjson.dumps({"layout": vars(KEYBOARD) | {"arrow_codes": ARROW_CODES}}) + b"\n"
    shown = shown_part = None
    try:
        async for state in board.states():
            for name, part in state.get("parts", {}).items():
                part["devices"] = [name_of(device) for device in devices if part_name(state, device) == name]
            line: dict[str, object] = {"state": state}
            if "display" not in state and (attached := next(iter(part_screens(state).values()), None)):
                line["state"] = state | {"display": {"width": attached.width, "height": attached.height}}
                if attached.pixels != shown_part:
                    shown_part = attached.pixels
                    line["pixels"] = base64.b64encode(attached.pixels).decode()
            elif state["simulated"] and state.get("display", {}).get("version") != shown:
                shown = state["display"]["version"]
                line["pixels"] = base64.b64encode(await board.request("GET", "screen")).decode()
            yield orjson.dumps(line) + b"\n"
            await asyncio.sleep(_FRAME_S if state["simulated"] else _PHYSICAL_FRAME_S)
    except ApiError as error:
        yield orjson.dumps({"error": error.message or str(error)}) + b"\n"


async def send_input(board: RemoteBoard, path: str, value: object) -> None:
    """Types keys, or sets a pin, an ADC channel or a part."""
    if not isinstance(value, str):
        raise web.HTTPBadRequest(text='"value" is not a string')
    if path != "keys":
        await board.request("PUT", *path.split("/"), body=value.encode())
    elif max(value, default="") > "\xff":
        raise web.HTTPBadRequest(text='"value" has a character that is not a key code')
    else:
        await board.press(value.encode("latin-1"))
