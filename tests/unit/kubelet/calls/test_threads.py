"""Work on a thread of its own."""

import asyncio
import threading
from unittest.mock import Mock

import pytest
from tests.unit.kubelet import tools

from kube32.kubelet.calls.threads import NodeThreads


@pytest.mark.parametrize("cancelled", ["before the result", "as the result arrives"])
async def test_the_result_of_a_cancelled_caller_is_closed(cancelled):
    result, may_return, workers = Mock(), threading.Event(), []

    def work():
        workers.append(threading.current_thread())
        may_return.wait()
        return result

    caller = asyncio.create_task(NodeThreads().run(work))
    await tools.until(lambda: workers)
    if cancelled == "before the result":
        caller.cancel()
    may_return.set()
    workers[0].join()  # blocks the loop, so the result and the cancellation are handled in one iteration
    asyncio.get_running_loop().call_soon(caller.cancel)
    await asyncio.wait([caller])
    assert caller.cancelled()
    result.close.assert_called_once()
