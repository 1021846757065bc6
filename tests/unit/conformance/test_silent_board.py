"""A scenario ends when the board withholds what it waits for."""

from unittest.mock import AsyncMock, Mock

import pytest

from kube32.conformance.errors import Unmet
from kube32.conformance.scenarios import signals


async def test_missing_edges_end_the_scenario():
    bench = Mock(node="shed", buffer=bytes(12), call=AsyncMock(side_effect=[1, 0]))
    with pytest.raises(Unmet, match="shed: k32_edges_read returned 0 after 1 of 2 edges"):
        await signals._take(bench, 2)
