"""What the runtime's route handlers share: request bodies, query parameters, and uninterruptible work."""

import asyncio
import json
from collections.abc import Coroutine
from typing import Annotated, Any, TypeVar

from aiohttp import web
from pydantic import Field

from kairon.runtime.errors import BadRequest
from kairon.runtime.request import Name, Strict

T = TypeVar("T")


class Tag(Strict):
    """A snapshot's name."""

    tag: Name


class Exec(Strict):
    """A program in the guest. `wait_seconds`: how long its agent may need to listen."""

    path: Annotated[str, Field(min_length=1)]
    args: list[str] = Field(default_factory=list)
    timeout_seconds: Annotated[int, Field(ge=1, le=3600)] = 30
    wait_seconds: Annotated[int, Field(ge=1, le=3600)] = 30


async def whole(work: Coroutine[Any, Any, T]) -> T:
    """Does all of it, also for a caller who hangs up: nothing is left half made."""
    return await asyncio.shield(asyncio.get_running_loop().create_task(work))


async def body(request: web.Request) -> Any:
    """The body as JSON; none is an empty object. Raises BadRequest."""
    text = await request.read()
    try:
        return json.loads(text) if text.strip() else {}
    except ValueError as error:
        raise BadRequest(f"the body is not JSON: {error}") from None


def number(request: web.Request, name: str, default: int) -> int:
    """A number of the query. Raises BadRequest."""
    text = request.query.get(name, str(default))
    if not text.isascii() or not text.isdigit() or len(text) > 9:
        raise BadRequest(f"query parameter {name}={text} is not an integer from 0 to 999999999")
    return int(text)
