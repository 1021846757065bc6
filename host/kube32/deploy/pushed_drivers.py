"""Names the settings that a compiled driver in the cluster does not read."""

from collections.abc import Iterable
from contextlib import suppress

from kube32.client.api import ApiClient, ApiError
from kube32.console.findings import Finding
from kube32.contract import NAMES, resource_of
from kube32.model.objects import Obj, spec_of
from kube32.project.unused_settings import in_module


async def unused_settings_of(client: ApiClient, devices: Iterable[Obj]) -> list[Finding]:
    """A warning for each setting, as far as this user may read the Modules."""
    found = []
    for device in devices:
        spec = spec_of(device)
        name = (
            str(spec.get("image", "")).removeprefix(NAMES.image_prefix).rpartition("/")[2].partition(":")[0]
        )
        if name and spec.get("config") and "python" not in spec:
            with suppress(ApiError):
                async with await client.raw(
                    "GET", resource_of("Module").object_path("", name, "data")
                ) as sent:
                    await client.check(sent)
                    found += in_module(device, await sent.read())
    return found
