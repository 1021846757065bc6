"""A CSI node plugin whose volume is a directory, and which records its calls."""

from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from functools import partial
from pathlib import Path

import grpc

from kairon.node.csi import protocol

NAME = "csi.example.com"
CALLS = (
    "NodeGetCapabilities",
    "NodeStageVolume",
    "NodePublishVolume",
    "NodeUnpublishVolume",
    "NodeUnstageVolume",
)


@contextmanager
def serving(socket, volume):
    calls = []

    def handle(name, data, _context):
        if name == "NodeGetCapabilities":
            return bytes.fromhex("0a040a020801")  # STAGE_UNSTAGE_VOLUME
        request = protocol.decode(name, data)
        calls.append((name, request))
        if "target_path" in request:
            Path(request["target_path"]).unlink(missing_ok=True)
        if name == "NodePublishVolume":
            Path(request["target_path"]).symlink_to(volume)
        return b""

    handlers = {name: grpc.unary_unary_rpc_method_handler(partial(handle, name)) for name in CALLS}
    server = grpc.server(
        ThreadPoolExecutor(2), [grpc.method_handlers_generic_handler("csi.v1.Node", handlers)]
    )
    server.add_insecure_port(f"unix:{socket}")
    server.start()
    try:
        yield calls
    finally:
        server.stop(0).wait()
