"""Reads the history of a page's pod, and gives it to the next one. This needs pods/proxy.

The coroutines raise ApiError or OSError.
"""

import math
import struct
import time
from dataclasses import dataclass

import orjson

from kube32.client.api import ApiClient
from kube32.contract import resource_of
from kube32.model.objects import Obj, key_of, name_of, uid_of
from kube32.page.format import CONTENT_TYPE, STEPS
from kube32.page.migrations import current_legend

_AGE = struct.Struct("<I")
_MEANS = struct.Struct(f"<{STEPS}f")
_TIMEOUT_S = 10.0


@dataclass(frozen=True, slots=True)
class History:
    """`means` has a row for each series of the `legend`. The last step began at the Unix time `last_step_s`."""

    legend: Obj
    last_step_s: float
    means: list[tuple[float, ...]]

    @classmethod
    def parse(cls, data: bytes) -> "History":
        """Raises ValueError or struct.error."""
        line, _, rest = data.partition(b"\n")
        legend, means = orjson.loads(line), list(_MEANS.iter_unpack(rest[_AGE.size :]))
        match legend:
            case {"series": [*series]} if len(series) == len(means):
                return cls(current_legend(legend), time.time() - _AGE.unpack_from(rest)[0] / 1000, means)
        raise ValueError("the legend does not match the values")

    @property
    def kept_series(self) -> list[Obj]:
        """Those that the next pod records too, whatever it would choose by itself."""
        return list(self.legend["series"]) if self.legend["keepsSeries"] else []

    def item(self) -> Obj:
        """As ui/page/history.js draws it."""
        values = [[None if math.isnan(mean) else mean for mean in row] for row in self.means]
        return self.legend | {"lastStepAt": round(self.last_step_s * 1000), "values": values}

    def imports_for(self, wanted: list[Obj]) -> list[bytes]:
        """The body of an import for each of these series that it has, with the same unit."""
        age_ms = max(0, round((time.time() - self.last_step_s) * 1000))
        return [
            struct.pack("<II", wanted.index(series), age_ms) + _MEANS.pack(*row)
            for series, row in zip(self.legend["series"], self.means, strict=True)
            if series in wanted
        ]


async def read(client: ApiClient, pod: Obj) -> History:
    """The last 24 hours."""
    try:
        return History.parse(await _send(client, pod, "history"))
    except ValueError, struct.error:
        raise OSError(f"pod {name_of(pod)} did not respond with a history") from None


async def hand_over(client: ApiClient, pod: Obj, history: History) -> None:
    """The pod must have just started."""
    for body in history.imports_for((await read(client, pod)).legend["series"]):
        await _send(client, pod, "import", body)


async def _send(client: ApiClient, pod: Obj, operation: str, body: bytes = b"") -> bytes:
    target = f"{resource_of('Pod').object_path(*key_of(pod), 'proxy')}/?{operation}"
    response = await client.raw(
        "POST",
        target,
        headers={"Content-Type": CONTENT_TYPE},
        body=f"{uid_of(pod)}\n".encode() + body,
        timeout_s=_TIMEOUT_S,
    )
    async with response:
        await client.check(response)
        return await response.read()
