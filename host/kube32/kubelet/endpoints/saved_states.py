"""The endpoint /savedStates, through which the saved state of workloads is copied and deleted."""

import asyncio

from aiohttp import web

from kube32.contract import Limits, text
from kube32.kubelet.endpoints.answers import Refusal, bad_request, json_answer
from kube32.kubelet.endpoints.proxy import read_body
from kube32.kubelet.state.saved_states import SavedStates
from kube32.model import state_records
from kube32.model.workloads import Workload


async def answer_states(
    states: SavedStates, limits: Limits, request: web.BaseRequest, segments: list[str]
) -> web.StreamResponse:
    """Raises Refusal."""
    if request.method == "GET":
        body = state_records.join(await asyncio.to_thread(states.records))
        return web.Response(body=body, content_type="application/octet-stream")
    if request.method == "DELETE":
        if not (path := request.query.get("workload")):
            raise bad_request(text.devices.state_invalid())
        await asyncio.to_thread(states.delete, Workload(path))
        return json_answer({})
    try:
        record = state_records.parse(await read_body(request, state_records.RECORD_BYTES, limits))
    except Refusal:
        record = None
    if record is None:
        raise bad_request(text.devices.state_invalid())
    if await asyncio.to_thread(states.put, record):
        raise Refusal("InsufficientStorage", text.statuses.state_unstored(limit=limits.node_saved_states))
    return json_answer({})
