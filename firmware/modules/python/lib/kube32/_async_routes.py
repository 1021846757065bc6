"""Runs a route that is `async` as a task of the main program."""

import sys

from kube32._server import Response, _BadRequest, _respond

if False:  # for editors
    from collections.abc import Callable


class _Started(Response):
    def __init__(self, coroutine: object) -> None:
        core = sys.modules.get("asyncio.core")
        if not (core and core._io_queue.map):
            raise RuntimeError("an async handler needs asyncio.run() in the main program")
        self._outcome = [self._finish]
        self._task = core.create_task(self._run(coroutine))

    async def _run(self, coroutine: object) -> None:
        try:
            self._outcome += await coroutine, None
        except _BadRequest as error:
            self._outcome += (f"{error}\n", 400), None
        except BaseException as error:
            self._outcome += None, error

    def _send(self) -> list:
        """The runtime runs the program until this list grows, or for 8 s, and then calls its first item."""
        return self._outcome

    def _finish(self) -> None:
        if len(self._outcome) == 1:
            self._task.cancel()
            print("[python] an async route was cancelled, because it has not returned within 8 s")
            self._outcome += ("The route has not returned within 8 s\n", 504), None
        result, error = self._outcome[1:]
        if error is not None:
            raise error
        _respond(result)


def awaited(function: Callable) -> Callable:
    """deploy passes this to `route` for each async function, because a coroutine looks like a streamed body."""
    return lambda request, **values: _Started(function(request, **values))
