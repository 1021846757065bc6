"""The agent inside a guest (qemu-guest-agent), over the machine's own socket."""

import asyncio
import json
import secrets
from pathlib import Path
from typing import Any

from kairon.runtime.errors import Unheard, VmmFault

_MARK = b"\xff"
_LONGEST_ANSWER = 64 << 20


class Agent:
    """One command at a time: QEMU takes one connection."""

    def __init__(self, socket: Path) -> None:
        self._socket = socket
        self._busy = asyncio.Lock()

    async def ask(self, command: str, arguments: dict[str, Any], limit_s: float, listens_s: float = 0) -> Any:
        """Raises Unheard if the agent does not listen within `listens_s` (if not 0, else `limit_s`), VmmFault if it
        refuses or does not answer within `limit_s`.
        """
        fault: type[VmmFault] = Unheard
        try:
            async with asyncio.timeout(listens_s or limit_s) as limit, self._busy:
                reader, writer = await asyncio.open_unix_connection(self._socket, limit=_LONGEST_ANSWER)
                try:
                    await _greet(reader, writer)
                    fault = VmmFault
                    limit.reschedule(asyncio.get_running_loop().time() + limit_s)
                    return await _ask(reader, writer, command, arguments)
                finally:
                    writer.close()
        except TimeoutError:
            if fault is Unheard:
                raise Unheard("the guest agent is not responding") from None
            raise VmmFault(f"the guest agent did not respond to {command} within {limit_s:g} s") from None
        except (OSError, EOFError, ValueError) as error:
            raise fault(f"the guest agent is unreachable: {error}") from None

    async def ask_agent(
        self, command: str, arguments: dict[str, Any], patience_s: float, listens_s: float = 0
    ) -> Any:
        """`ask`, as a Channel has it."""
        return await self.ask(command, arguments, patience_s, listens_s)


async def _greet(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    # An answer to somebody who no longer waited may come first: after the mark and our number all is ours.
    number = secrets.randbits(31)
    writer.write(_MARK + _line("guest-sync-delimited", {"id": number}))
    while True:
        await reader.readuntil(_MARK)
        if json.loads(await reader.readline()).get("return") == number:
            return


async def _ask(
    reader: asyncio.StreamReader, writer: asyncio.StreamWriter, command: str, arguments: dict[str, Any]
) -> Any:
    writer.write(_line(command, arguments))
    answer = json.loads(await reader.readline())
    if "error" in answer:
        raise VmmFault(f"the guest agent rejected {command}: {answer['error'].get('desc')}")
    return answer["return"]


def _line(command: str, arguments: dict[str, Any]) -> bytes:
    message = {"execute": command, "arguments": arguments} if arguments else {"execute": command}
    return json.dumps(message).encode() + b"\n"
