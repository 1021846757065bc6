"""QEMU's monitor (QMP): commands with a time limit each, and what the machine tells by itself."""

import asyncio
import logging
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any

from qemu.qmp import ConnectError, ExecuteError, QMPClient, QMPError

from kairon.runtime.errors import VmmFault

_ANSWER_S = 10.0
_YANK_S = 4.0
Heard = Callable[[str, dict[str, Any]], None]


class Monitor:
    """One connection. `heard` gets each event."""

    def __init__(self, name: str, heard: Heard) -> None:
        logging.getLogger("qemu.qmp").setLevel(logging.CRITICAL)
        self._name, self._heard = name, heard
        self._client = QMPClient(name)
        self._listener: asyncio.Task[None] | None = None

    async def connect(self, socket: Path, limit_s: float) -> None:
        """QEMU answers once it has loaded all that it starts with. Raises OSError or VmmFault."""
        if self._listener is not None:
            await self.close()  # QEMU serves only one connection at a time
        self._client = QMPClient(self._name)
        try:
            async with asyncio.timeout(limit_s):
                await self._client.connect(str(socket))
        except ConnectError as error:
            if isinstance(error.exc, OSError):  # its socket is there a moment before it listens
                raise error.exc from None
            raise VmmFault(f"{self._name}: the QEMU monitor is not responding: {error}") from None
        except (QMPError, TimeoutError) as error:
            why = str(error) or f"timed out after {limit_s:g} s"
            raise VmmFault(f"{self._name}: the QEMU monitor is not responding: {why}") from None
        self._listener = asyncio.get_running_loop().create_task(self._listen())

    async def _listen(self) -> None:
        async for event in self._client.events:
            self._heard(str(event["event"]), dict(event.get("data", {})))  # type: ignore[call-overload]

    async def ask(self, command: str, /, *, limit_s: float = _ANSWER_S, **arguments: Any) -> Any:
        """One command; underscores in the names of arguments stand for hyphens. Raises VmmFault."""
        given = {name.replace("_", "-"): value for name, value in arguments.items() if value is not None}
        return await self.give(command, given, limit_s)

    async def give(self, command: str, arguments: dict[str, Any], limit_s: float = _ANSWER_S) -> Any:
        """The same with arguments as they are."""
        try:
            async with asyncio.timeout(limit_s):
                return await self._client.execute(command, arguments or None)
        except ExecuteError as error:
            raise VmmFault(f"{self._name}: {command}: {error}") from None
        except TimeoutError:
            raise VmmFault(f"{self._name}: no response to {command} within {limit_s:g} s") from None
        except (QMPError, OSError) as error:
            raise VmmFault(f"{self._name}: {command}: QEMU has exited ({error})") from None

    async def yank(self, *instances: dict[str, str]) -> None:
        """Cuts connections of the machine that hold up its monitor."""
        with suppress(QMPError, OSError, TimeoutError):
            async with asyncio.timeout(_YANK_S):
                await self._client.execute("yank", {"instances": list(instances)}, oob=True)

    async def close(self) -> None:
        """The machine does not notice."""
        if self._listener is not None:
            self._listener.cancel()
        with suppress(Exception):
            async with asyncio.timeout(_YANK_S):
                await self._client.disconnect()
