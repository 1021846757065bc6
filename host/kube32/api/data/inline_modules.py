"""Takes the modules out of pods and pod templates, where users put them in base64 (annotation kube32.io/wasm-base64).

The bytes go to the ModuleStore, and "sha256:<digest>" stays in their place. So objects stay small, and applying the
same file again changes nothing. kubectl sends each module twice, the second time quoted inside of
last-applied-configuration: both are taken out. Long ones never are in memory as a whole.

An uploaded Python program (model/programs.py) is stored in the same way. Its prefix identifies it, in any field.
"""

import binascii
import re
from collections.abc import AsyncIterator
from typing import Any

import orjson

from kube32.api.data.module_store import ModuleStore
from kube32.api.http import BodyCut, Request
from kube32.api.status import ApiFailure, bad_request, too_large
from kube32.contract import NAMES, Limits, text

CARRIERS = frozenset(("Pod", "Deployment", "DaemonSet", "Job", "Device"))
"""The kinds that may bring modules."""

_NAME = NAMES.ann_wasm_base64
_POINTER = _NAME.replace("/", "~1")  # as a JSON patch writes it in a path
_LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"
_KEPT = "sha256:"
_DIGEST = re.compile(r"[0-9a-f]{64}")
_PROGRAM = (NAMES.program_upload_prefix, NAMES.program_reference_prefix)
_PARTS = tuple(part.encode() for part in (_NAME, _POINTER, *_PROGRAM))
# Inside of a quoted object, each quote has backslashes before it, and line ends are \n.
_MARK = re.compile(
    re.escape(_PARTS[0]) + rb'\\*"\s*:\s*\\*"|(")(?=%s)' % NAMES.program_upload_prefix.encode()
)
_MARK_BYTES = len(_NAME) + 64
_RUN = re.compile(rb"(?:[A-Za-z0-9+/=\s]+|\\+[nrt/])*")
_BLANK = re.compile(rb"\\+[nrt]|\\+(?=/)|\s+")
# Shorter values are taken out of the parsed body, which also works for YAML and protobuf.
_LONG = 4096
# A module in base64 with line ends, and once more in last-applied-configuration.
_COPIES, _BASE64 = 2, 1.4


class InlineModules:
    """The modules of one request. Call `release` when its object is stored, or refused."""

    def __init__(self, modules: ModuleStore, limits: Limits) -> None:
        self._modules = modules
        self._limits = limits
        self._held: list[str] = []
        self._any = False

    async def body(self, request: Request) -> bytes:
        """Returns the body without the long modules of JSON. `api_body_bytes` is the limit for the rest.

        Raises ApiFailure 400, 413, or 422 if one is no module.
        """
        most = self._limits.api_body_bytes
        if request.content_length is not None and request.content_length <= _LONG:
            data = await request.body(most)
        else:
            data = await _Reader(request, self._limits, self._keep).read()
        self._any = any(part in data for part in _PARTS)
        return data

    async def take(self, value: Any) -> bool:
        """Takes the other modules out of a parsed object or patch, in place. Returns whether there were any.

        Raises ApiFailure 422 if one is no module, or is not kept any more.
        """
        return self._any and await self._take(value)

    @property
    def held(self) -> bool:
        """Whether there are modules that only this request keeps."""
        return bool(self._held)

    def release(self) -> None:
        """From now on, the modules stay only while an object names them."""
        held, self._held = self._held, []
        self._modules.release(held)

    async def _take(self, value: Any) -> bool:
        found, parts = False, [value]
        for part in parts:
            if isinstance(part, list):
                parts.extend(part)
            elif isinstance(part, dict):
                for key, inner in part.items():
                    if isinstance(inner, dict | list):
                        parts.append(inner)
                    elif isinstance(inner, str) and _is_module(part, key):
                        part[key], found = await self._kept(inner), True
                    elif isinstance(inner, str) and inner.startswith(_PROGRAM):
                        part[key], found = await self._kept(inner, NAMES.program_reference_prefix), True
                    elif (
                        key == _LAST_APPLIED
                        and isinstance(inner, str)
                        and any(mark in inner for mark in (_NAME, *_PROGRAM))
                    ):
                        part[key], found = await self._unquoted(inner), True
        return found

    async def _unquoted(self, written: str) -> str:
        """last-applied-configuration without modules. What is not JSON stays as it is: nobody will read it."""
        try:
            quoted = orjson.loads(written)
        except orjson.JSONDecodeError:
            return written
        return orjson.dumps(quoted).decode() + "\n" if await self._take(quoted) else written

    async def _kept(self, written: str, prefix: str = _KEPT) -> str:
        """What stands in the module's place."""
        if not written.startswith(prefix):
            return f"{prefix}{await self._keep(_decoded(written.encode()))}"
        digest = written.removeprefix(prefix)
        if not _DIGEST.fullmatch(digest) or not self._modules.hold(digest):
            if prefix != _KEPT:
                raise _Refused(422, text.module_refusals.program_gone(reference=written[:80]))
            raise _refused(text.module_refusals.inline_gone(digest=written[:80]))
        self._held.append(digest)
        return written

    async def _keep(self, chunks: AsyncIterator[bytes]) -> str:
        try:
            digest = await self._modules.keep(chunks)
        except ApiFailure as failure:
            if failure.code in (413, 422) and not isinstance(failure, _Refused):
                failure.message = text.module_refusals.inline(cause=failure.message)
            raise
        self._held.append(digest)
        return digest


class _Reader:
    """Reads a body. `keep` gets the bytes of each long module and returns its digest."""

    def __init__(self, request: Request, limits: Limits, keep: Any) -> None:
        self._chunks = request.chunks()
        self._keep = keep
        self._limit = limits.api_body_bytes
        self._left = self._limit + int(_COPIES * _BASE64 * limits.module_bytes)
        if (request.content_length or 0) > self._left:
            raise too_large(self._limit)
        self._buffer = bytearray()

    async def read(self) -> bytes:
        """Returns the body with "sha256:<digest>" in place of long modules."""
        body, more = bytearray(), True
        while more:
            more = await self._more()
            while found := _MARK.search(self._buffer):
                prefix = NAMES.program_reference_prefix if found[1] else _KEPT
                self._pass_on(body, found.end())
                if await self._is_long():
                    digest = await self._keep(self._module())
                    body += f"{prefix}{digest}".encode()
            # The rest may hold the beginning of a mark.
            self._pass_on(body, max(len(self._buffer) - _MARK_BYTES, 0) if more else len(self._buffer))
        return bytes(body)

    def _pass_on(self, body: bytearray, size: int) -> None:
        body += self._buffer[:size]
        del self._buffer[:size]
        if len(body) > self._limit:
            raise too_large(self._limit)

    async def _more(self) -> bool:
        """Reads on. Returns False at the end of the body."""
        try:
            chunk = await anext(self._chunks, None)
        except BodyCut as cut:
            raise bad_request(text.answers.body_incomplete(cause=cut)) from None
        if chunk is None:
            return False
        self._left -= len(chunk)
        if self._left < 0:
            raise too_large(self._limit)
        self._buffer += chunk
        return True

    async def _is_long(self) -> bool:
        """Whether a long text in base64 begins here."""
        while len(self._buffer) < _LONG and _goes_on(self._buffer, _run(self._buffer)):
            if not await self._more():
                return False
        return _run(self._buffer) >= _LONG

    async def _module(self) -> AsyncIterator[bytes]:
        """Yields the module's bytes up to the quote that ends it."""
        decoder = _Decoder()
        while True:
            end = _run(self._buffer)
            piece = bytes(self._buffer[:end])
            del self._buffer[:end]
            yield decoder.decode(piece)
            if not _goes_on(self._buffer, 0) or not await self._more():
                break
        if self._buffer.lstrip(b"\\")[:1] != b'"':
            raise _refused(text.module_refusals.inline_base64(what=repr(bytes(self._buffer[:1]))[1:]))
        decoder.end()


class _Decoder:
    """base64 in pieces of any length, with blanks and line ends anywhere."""

    def __init__(self) -> None:
        self._rest = b""
        self._padded = False

    def decode(self, piece: bytes) -> bytes:
        """Returns what is complete."""
        written = self._rest + _BLANK.sub(b"", piece)
        whole = len(written) - len(written) % 4
        self._rest = written[whole:]
        if written and self._padded:
            raise _refused(text.module_refusals.inline_base64(what=text.workloads.base64_excess()))
        self._padded = written[:whole].endswith(b"=")
        try:
            return binascii.a2b_base64(written[:whole], strict_mode=True)
        except binascii.Error as error:
            raise _refused(text.module_refusals.inline_base64(what=error)) from None

    def end(self) -> None:
        """Raises ApiFailure if the last group is cut."""
        if self._rest:
            raise _refused(text.module_refusals.inline_base64(what=text.workloads.base64_cut()))


async def _decoded(written: bytes) -> AsyncIterator[bytes]:
    decoder = _Decoder()
    yield decoder.decode(written)
    decoder.end()


def _run(buffer: bytearray) -> int:
    """The length of the base64 text at the beginning."""
    found = _RUN.match(buffer)
    return 0 if found is None else found.end()


def _goes_on(buffer: bytearray, end: int) -> bool:
    """Whether more base64 may come after `end`: there is nothing yet, or a backslash without what it escapes."""
    return not buffer[end:].strip(b"\\")


def _is_module(part: dict[str, Any], key: str) -> bool:
    return key == _NAME or (key == "value" and str(part.get("path", "")).endswith(f"/{_POINTER}"))


class _Refused(ApiFailure):
    """Its message names the annotation already."""


def _refused(cause: str) -> ApiFailure:
    return _Refused(422, text.module_refusals.inline(cause=cause))
