"""Compresses large responses with gzip if the client supports it, as kube-apiserver does."""

import asyncio
import gzip

from kube32.api.http import Response
from kube32.contract import Limits, offers
from kube32.net.headers import takes_gzip

_LEVEL = 1


async def compressed(response: Response, method: str, accepted: str, limits: Limits) -> Response:
    """Returns the response, compressed if that is worthwhile.

    It must be the response to a GET, complete, at least `api_compress_bytes` long, and the client must accept
    gzip.
    """
    body = response.body
    if not isinstance(body, bytes) or len(body) < limits.api_compress_bytes or method != "GET":
        return response
    if "Content-Encoding" in response.headers or not offers(limits.profile, "compression"):
        return response
    headers = {**response.headers, "Vary": "Accept-Encoding"}
    if not takes_gzip(accepted):
        return Response(response.status, body, headers, response.content_type)
    # In a thread, because zlib releases the interpreter lock.
    small = await asyncio.to_thread(gzip.compress, body, _LEVEL, mtime=0)
    return Response(response.status, small, {**headers, "Content-Encoding": "gzip"}, response.content_type)
