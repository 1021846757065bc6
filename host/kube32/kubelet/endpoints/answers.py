"""Answers of the kubelet's endpoints: small JSON or text bodies, in the contract's words."""

from http import HTTPStatus

import orjson
from aiohttp import web

from kube32.contract import REFUSALS


class Refusal(Exception):
    """A request that is answered with an error: `reason`, `message` and further fields as JSON.

    The reasons, and the HTTP status of each, are in the contract (kubelet.yaml).
    """

    def __init__(self, reason: str, message: str, **fields: object) -> None:
        super().__init__(message)
        self.status = REFUSALS[reason]
        self.body: dict[str, object] = {"reason": reason, "message": message, **fields}
        self.headers: dict[str, str] = {}

    def with_cause(self, name: str) -> "Refusal":
        """Adds one of `text.causes`, unless `name` is empty."""
        if name:
            self.body["cause"] = name
        return self

    def answer(self) -> web.Response:
        """The refusal as a response."""
        response = json_answer(self.body, self.status)
        response.headers.update(self.headers)
        return response


def json_answer(body: object, status: int = HTTPStatus.OK) -> web.Response:
    """A JSON response."""
    return web.Response(body=orjson.dumps(body), status=status, content_type="application/json")


def text_answer(message: str, status: int, headers: dict[str, str] | None = None) -> web.Response:
    """A response with one line of text."""
    return web.Response(text=f"{message}\n", status=status, headers=headers)


def not_found(message: str) -> Refusal:
    """404: no such pod, container or path."""
    return Refusal("NotFound", message)


def bad_request(message: str) -> Refusal:
    """400: a parameter is wrong."""
    return Refusal("BadRequest", message)
