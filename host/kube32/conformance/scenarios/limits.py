"""A cluster at its limits refuses quickly, names the limit, and stays usable."""

from contextlib import AsyncExitStack

from kube32.client.api import ApiError
from kube32.conformance.errors import Unmet
from kube32.conformance.normalize import without_numbers
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session, manifest
from kube32.formats.objects import Obj


async def _fill(s: Session, kind: str, fields: Obj, most: int) -> Obj:
    """Creates objects until one is refused. Returns the Status."""
    for number in range(most + 1):
        name = f"{s.namespace}-{number}"
        if kind == "Node":
            s.cleanup.push_async_callback(s.delete, kind, name)
        response = await s.send("POST", s.path(kind), manifest(kind, name, **fields))
        if response.code != 201:
            status: Obj = response.body
            message = without_numbers(status["message"].replace(name, "NAME"))
            s.observe(f"refused {kind}", [response.code, status["reason"], message])
            s.expect("the refused object", (await s.send("GET", s.path(kind, name))).code, 404)
            return status
    raise Unmet(f"more than {most} objects of kind {kind} were accepted")


@scenario(disruptive=True, only_if=lambda side: side.limits.profile != "laptop")
async def watches(s: Session) -> None:
    async with AsyncExitStack() as stack:
        try:
            for _ in range(s.side.limits.watch_streams + 1):
                await stack.enter_async_context(s.watch(f"{s.path('Secret')}?watch=1"))
        except ApiError as refusal:
            s.expect("status and Retry-After", (refusal.code, refusal.retry_after_s), (429, 1))
            s.observe("refusal", refusal.body)
        else:
            raise Unmet("no watch was refused")
        await s.create("Secret", "meanwhile")


@scenario(disruptive=True, only_if=lambda side: side.limits.profile.startswith("board"))
async def full_store(s: Session) -> None:
    data = {"data": {"a": "x" * 20_000}}
    status = await _fill(s, "ConfigMap", data, 100)  # enough for a journal on microSD
    s.expect("refusal", (status["code"], status["reason"]), (500, "StorageFull"))
    await s.patch("ConfigMap", f"{s.namespace}-0", data={"a": "y" * 20_000})
    for number in range(2):
        await s.delete("ConfigMap", f"{s.namespace}-{number}")
    await s.create("ConfigMap", "fits-again", **data)
