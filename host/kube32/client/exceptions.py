"""The last exception of each pod's handlers, from the Events that its node reports."""

import re
from contextlib import suppress
from datetime import datetime, timedelta
from http import HTTPStatus

from kube32.client.api import ApiClient, ApiError
from kube32.model.objects import Key, Obj, namespace_of

_MESSAGE = re.compile(
    r"(?:\(combined from similar events\): )?(.*) \(count (\d{1,10}), last (\d{1,9}) s ago\)"
)


async def last_exceptions(client: ApiClient, namespace: str) -> dict[Key, Obj]:
    """By pod: its `uid`, and the exception's `message`, `count` and `time`. Raises ApiError."""
    try:
        events = (await client.list("Event", namespace, field_selector="reason=HandlerFailed")).items
    except ApiError as error:
        if error.code != HTTPStatus.FORBIDDEN:
            raise
        return {}
    found = []
    for event in events:
        pod = event.get("involvedObject") or {}
        if parts := _MESSAGE.fullmatch(str(event.get("message"))):
            with suppress(ValueError, OverflowError):
                time = datetime.fromisoformat(str(event.get("lastTimestamp"))) - timedelta(
                    seconds=int(parts[3])
                )
                item = {
                    "uid": pod.get("uid"),
                    "message": parts[1],
                    "count": int(parts[2]),
                    "time": time.isoformat(),
                }
                found.append(((namespace_of(event), str(pod.get("name"))), item))
    return dict(sorted(found, key=lambda pair: (pair[1]["time"], pair[1]["count"])))
