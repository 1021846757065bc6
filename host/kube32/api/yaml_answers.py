"""Answers in YAML, for clients that prefer it to JSON (`Accept: application/yaml`)."""

import asyncio

import orjson

from kube32.api.http import Response
from kube32.api.tables import YAML, accepted
from kube32.formats import yaml_io

_JSON = "application/json"


async def as_yaml(response: Response, accept: str) -> Response:
    """Returns the response in YAML, if the client prefers that and the response is one JSON document."""
    preferred = next((media for media, _ in accepted(accept) if media in (YAML, _JSON, "*/*")), "")
    if preferred != YAML or response.content_type != _JSON or not isinstance(response.body, bytes):
        return response
    # On a thread: a list of thousands of objects takes seconds.
    body = await asyncio.to_thread(_converted, response.body)
    return Response(response.status, body, response.headers, YAML)


def _converted(body: bytes) -> bytes:
    return yaml_io.dump(orjson.loads(body), allow_unicode=True).encode()
