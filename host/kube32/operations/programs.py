"""Reads stored Python programs, and moves them into and out of snapshots.

A node's snapshot has only the reference. A file gets the program itself, so that any cluster can restore it.
"""

import hashlib
from contextlib import suppress
from dataclasses import asdict, replace
from http import HTTPStatus

import orjson

from kube32.client.cluster import Cluster
from kube32.console.messages import CLI
from kube32.contract import K32S, NAMES, resource_of
from kube32.formats.k32s import Reader
from kube32.model.migrations import for_stored_snapshots
from kube32.model.programs import REFERENCE, as_reference, as_upload, plain_of
from kube32.operations.migration.saved_states import WIDEST_LIMITS, SavedState, parse


async def plain_program(cluster: Cluster, program: str) -> str | None:
    """Resolves a pod's annotation. None if the program is gone, or if this user may not read module data."""
    if not (reference := REFERENCE.fullmatch(program)):
        return program
    path = resource_of("Module").object_path("", NAMES.program_module, "data")
    async with await cluster.client.raw("GET", path, query={"digest": reference[1]}) as response:
        if response.status in (HTTPStatus.FORBIDDEN, HTTPStatus.NOT_FOUND):
            return None
        await cluster.client.check(response)
        return plain_of(await response.read()).decode(errors="replace")


async def for_file(cluster: Cluster, shown: str, data: bytes) -> bytes:
    """The snapshot with its program in the place of a reference. Raises UserError if it is damaged."""
    if NAMES.program_reference_prefix.encode() not in data:
        return data
    state = parse(shown, data)
    if not REFERENCE.fullmatch(reference := _program_in(state)):
        return data
    if (code := await plain_program(cluster, reference)) is None:
        CLI.warn(
            f"{shown} lacks the pod's Python program, which needs get on modules/data; "
            "deploy the same version before you restore it"
        )
        return data
    return _with_program(state, as_upload(code))


def for_node(state: SavedState) -> SavedState:
    """Undoes `for_file` in the data, which a board holds in its heap. `pod` keeps the program."""
    if (program := _program_in(state)).startswith(NAMES.program_upload_prefix):
        with suppress(ValueError):  # the API server refuses the pod, and names the cause
            return replace(state, data=_with_program(state, as_reference(program)))
    return state


def _program_in(state: SavedState) -> str:
    return str(state.pod.annotations.get(NAMES.ann_python_code, "")) if state.pod else ""


def _with_program(state: SavedState, program: str) -> bytes:
    assert state.pod is not None
    reader = Reader(limits=for_stored_snapshots(WIDEST_LIMITS), keep_memory=False)
    reader.feed(state.data)
    section = next(found for found in reader.sections if found.type == K32S.own_sections["POD"])
    pod = replace(state.pod, annotations=state.pod.annotations | {NAMES.ann_python_code: program})
    content = orjson.dumps(asdict(pod), option=orjson.OPT_SORT_KEYS)
    after = state.data[section.offset + K32S.section_header.size + section.length : -K32S.trailer_bytes]
    body = (
        state.data[: section.offset] + K32S.section_header.pack(section.type, len(content)) + content + after
    )
    return body + hashlib.sha256(body).digest()
