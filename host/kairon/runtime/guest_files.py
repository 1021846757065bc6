"""Reads and writes files in a guest, in pieces, through its agent."""

import base64
import re
import secrets
from collections.abc import AsyncGenerator, AsyncIterable, AsyncIterator
from contextlib import asynccontextmanager, suppress

from kairon.runtime import agent
from kairon.runtime.errors import Conflict, NotFound, RuntimeFault, VmmFault
from kairon.runtime.vmm import Channel

PIECE_BYTES = 256 * 1024
# The agent would create a world-writable file. A copy keeps the owner and mode of the file that it replaces.
_PREPARE = """umask 022
if [ -L "$1" ] || { [ -e "$1" ] && [ ! -f "$1" ]; }; then echo "not a regular file" >&2; exit 1; fi
if [ -f "$1" ]; then cp -p "$1" "$2"; else : >"$2"; fi"""


def _refusal(text: str) -> VmmFault:
    """The guest's own refusal, which a retry does not change. Agent and shell report its cause only as text."""
    error = VmmFault(text)
    error.status = NotFound.status if re.search("No such file|[Nn]onexistent", text) else Conflict.status
    return error


@asynccontextmanager
async def _opened(channel: Channel, path: str, mode: str) -> AsyncIterator[dict[str, object]]:
    try:
        handle = await channel.ask_agent("guest-file-open", {"path": path, "mode": mode}, agent.PATIENCE_S)
    except VmmFault as error:
        if "rejected" not in str(error):
            raise
        raise _refusal(str(error)) from None
    file = {"handle": handle}
    try:
        yield file
    finally:
        with suppress(RuntimeFault):
            await channel.ask_agent("guest-file-close", file, agent.PATIENCE_S)


async def read(channel: Channel, path: str) -> AsyncGenerator[bytes, None]:
    """Yields the content. Raises VmmFault."""
    async with _opened(channel, path, "rb") as file:
        while True:
            piece = await channel.ask_agent(
                "guest-file-read", file | {"count": PIECE_BYTES}, agent.PATIENCE_S
            )
            yield base64.b64decode(piece["buf-b64"])
            if piece["eof"] or not piece["count"]:
                return


async def write(channel: Channel, path: str, content: AsyncIterable[bytes]) -> None:
    """Replaces a file atomically, with the help of the guest's /bin/sh. Raises VmmFault."""
    draft = f"{path.rpartition('/')[0]}/.kairon-{secrets.token_hex(8)}"

    async def shell(script: str) -> None:
        result = await agent.run(channel, "/bin/sh", ["-c", script, "sh", path, draft], agent.Limits(300, 30))
        if result["exit_code"]:
            raise _refusal(f"cannot write {path}: {result['stderr'].replace(draft, path).strip()}")

    try:
        await shell(_PREPARE)
        async with _opened(channel, draft, "wb") as file:
            async for piece in content:
                arguments = file | {"buf-b64": base64.b64encode(piece).decode()}
                if (await channel.ask_agent("guest-file-write", arguments, agent.PATIENCE_S))["count"] != len(
                    piece
                ):
                    raise VmmFault(
                        f"cannot write {path}: the guest accepted only part of the data; check its free disk space"
                    )
            await channel.ask_agent("guest-file-flush", file, agent.PATIENCE_S)
        await shell('sync && mv -f "$2" "$1" && sync')
    except BaseException:
        with suppress(RuntimeFault):
            await shell('rm -f "$2"')
        raise
