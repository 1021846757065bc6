"""GET and PUT /savedOutputs, with which backups copy the numbers that pods have saved with their pins."""

import asyncio

from aiohttp import web

from kube32.contract import text
from kube32.hardware.saved_outputs import SavedOutputs, levels_in
from kube32.kubelet.endpoints.answers import Refusal, bad_request, json_answer, not_found
from kube32.kubelet.endpoints.proxy import read_body
from kube32.kubelet.state.node_services import NodeServices
from kube32.model import output_levels


async def answer_outputs(
    node: NodeServices, request: web.BaseRequest, segments: list[str]
) -> web.StreamResponse:
    """Raises Refusal."""
    folder = node.volumes.outputs
    if request.method == "GET":
        levels = await asyncio.to_thread(levels_in, folder) if node.hardware else []
        return web.Response(body=output_levels.join(levels), content_type="text/plain")
    try:
        level = output_levels.parse(await read_body(request, output_levels.LINE_BYTES, node.limits))
    except Refusal:
        level = None
    if node.hardware is None:
        raise not_found(text.hardware.no_hardware(node=node.node_name))
    if level is None:
        raise bad_request(text.devices.state_invalid())
    if await asyncio.to_thread(SavedOutputs(folder, level.holder).save, level.pin, level.number):
        raise Refusal("InsufficientStorage", text.storage.failed(node=node.node_name, cause="EIO"))
    return json_answer({})
