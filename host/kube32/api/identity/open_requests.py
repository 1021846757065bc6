"""The open requests of each user and node, so that they can be ended when its credential is revoked."""

import asyncio
from typing import Any


class OpenRequests:
    """The listener serves each request in a task of its own, until the last byte of the response."""

    def __init__(self) -> None:
        self._users: dict[asyncio.Task[Any], str] = {}

    def add_current(self, user: str) -> None:
        """Records that the current task serves the holder of this user's credential."""
        task = asyncio.current_task()
        if task is not None and task not in self._users:
            self._users[task] = user
            task.add_done_callback(self._users.pop)

    def forget_current(self) -> None:
        """Lets the current request finish even if it revokes its own credential."""
        if (task := asyncio.current_task()) in self._users:
            self._users[task] = ""

    def cancel(self, user: str) -> None:
        """Closes the connections of a user's watches, streams and unfinished writes, except the current request."""
        for task, owner in self._users.items():
            if owner == user and task is not asyncio.current_task():
                task.cancel()
