"""A protection is enforced or refused with its name, and access ends when it is withdrawn."""

import asyncio
from contextlib import AsyncExitStack, suppress

from kube32.conformance import credentials, pods
from kube32.conformance._conditions import Needs
from kube32.conformance.credentials import USERS, session_as
from kube32.conformance.request_lists import scenarios_of
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session
from kube32.contract import NAMES, text

SCENARIOS = scenarios_of("protections", "protections.yaml")
_SMALL_POOL = Needs("a snapshot pool of 256 KiB", lambda side: side.limits.snapshot_pool_bytes == 262144)


@scenario("Pod/log", pods=1)
async def revoked_users(s: Session) -> None:
    """Removing a user or replacing its credential ends its watches and followed logs, and nobody else's."""
    await pods.run_pod(s, "probe")
    watched, log = f"{s.path('ConfigMap')}?watch=1", f"{s.path('Pod', 'probe', 'log')}?follow=true"
    for title, has_certificate in (("removed", True), ("replaced", False)):
        credential = await credentials.add_user(s, title, NAMES.group_view, certificate=has_certificate)
        async with AsyncExitStack() as stack, asyncio.timeout(s.settings.timeout_s):
            user = await stack.enter_async_context(session_as(s, credential))
            own, other = [await stack.enter_async_context(one.watch(watched)) for one in (user, s)]
            followed = await stack.enter_async_context(await user.side.client.raw("GET", log, timeout_s=None))
            s.expect("HTTP status of the log", followed.status, 200)
            if title == "removed":
                await s.call("DELETE", f"{USERS}/{s.namespace}-{title}")
            else:
                await credentials.add_user(s, title)
            await s.create("ConfigMap", title)
            seen = []
            with suppress(OSError):
                async for event in own:
                    seen.append(event["object"]["metadata"]["name"])
                    if title in seen:
                        break
            s.expect(f"the {title} user sees a later object", title in seen, False)
            with suppress(OSError):
                await followed.read()
            while (await anext(other))["object"]["metadata"]["name"] != title:
                continue


@scenario("Checkpoint", pods=1, disruptive=True, only_if=_SMALL_POOL)
async def kept_checkpoints(s: Session) -> None:
    """They may take half of the snapshot pool, which leaves space for periodic checkpoints."""
    await pods.run_pod(s, "probe", memory="64Ki")
    spec, kept = {"podName": "probe"}, {"annotations": {NAMES.ann_keep: "true"}}
    await s.create("Checkpoint", "first", metadata=kept, spec=spec)
    await pods.in_phase(s, "Checkpoint", "first", "Saved")
    await s.create("Checkpoint", "second", metadata=kept, spec=spec)
    status = (await pods.in_phase(s, "Checkpoint", "second", "Saved", "Failed"))["status"]
    s.expect("reason of the second", status.get("reason"), text.causes.not_stored())
    s.expect("it names the cause", "left for periodic checkpoints" in status.get("message", ""))
    await pods.checkpoint(s, "expiring", "probe", "Saved")
    await s.delete("Checkpoint", "first")
    await s.create("Checkpoint", "third", metadata=kept, spec=spec)
    await pods.in_phase(s, "Checkpoint", "third", "Saved")
