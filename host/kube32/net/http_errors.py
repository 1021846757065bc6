"""Causes for people, in place of the Python objects that aiohttp puts into the text of its errors."""

import aiohttp
from aiohttp.http import HttpProcessingError

from kube32.system import sockets


def cause_of(error: BaseException) -> str:
    """Why a request or its body has failed, in one line."""
    if isinstance(error, aiohttp.ClientConnectorError) and not isinstance(error, aiohttp.ClientSSLError):
        # "Connection refused" is all that a user needs of it. asyncio puts other words into strerror.
        return sockets.cause(error.os_error) or str(error)
    if isinstance(error, aiohttp.ClientPayloadError | HttpProcessingError):
        return "the body is incomplete or malformed, as when its connection ends early"
    if isinstance(error, aiohttp.ServerDisconnectedError):  # its message can be the head that had arrived
        return "Server disconnected"
    if isinstance(error, aiohttp.ClientResponseError) and isinstance(error.__cause__, HttpProcessingError):
        return "the response is not valid HTTP"
    return (str(error) or type(error).__name__).replace("\n", " ")
