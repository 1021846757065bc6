"""The calls of the CSI Node service that Kairon makes. The field numbers are those of CSI 1.x."""

from functools import cache
from pathlib import Path

import grpc
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory
from google.protobuf.message import Message

from kairon.kinds.machine import Impossible
from kube32.client.objects import Obj

STAGE_UNSTAGE_VOLUME = 1
SINGLE_NODE_WRITER, MULTI_NODE_MULTI_WRITER = 1, 5
_TIMEOUT_S = 120
# Fields from number 1 on, as NAME or NAME:TYPE. The default type is string, and * repeats. A map is Entry* on the wire.
_MESSAGES = {
    "Empty": "",
    "Entry": "key value",
    "Mount": "fs_type mount_flags:string*",
    "AccessMode": "mode:int32",
    "Capability": "block:Empty mount:Mount access_mode:AccessMode",
    "Rpc": "type:int32",
    "Service": "rpc:Rpc",
    "Response": "capabilities:Service*",  # the other responses are empty
    "NodeGetCapabilities": "",
    "NodeStageVolume": "volume_id publish_context:Entry* staging_target_path volume_capability:Capability "
    "secrets:Entry* volume_context:Entry*",
    "NodePublishVolume": "volume_id publish_context:Entry* staging_target_path target_path "
    "volume_capability:Capability readonly:bool secrets:Entry* volume_context:Entry*",
    "NodeUnpublishVolume": "volume_id target_path",
    "NodeUnstageVolume": "volume_id staging_target_path",
}


@cache
def _pool() -> descriptor_pool.DescriptorPool:
    file = descriptor_pb2.FileDescriptorProto(name="csi", syntax="proto3")
    for name, fields in _MESSAGES.items():
        described = file.message_type.add(name=name)
        for number, field in enumerate(fields.split(), 1):
            called, _, kind = field.rstrip("*").partition(":")
            added = described.field.add(name=called, number=number)
            added.label = added.LABEL_REPEATED if field.endswith("*") else added.LABEL_OPTIONAL
            if kind in _MESSAGES:
                added.type, added.type_name = added.TYPE_MESSAGE, f".{kind}"
            else:
                added.type = getattr(added, f"TYPE_{(kind or 'string').upper()}")
    pool = descriptor_pool.DescriptorPool()
    pool.AddSerializedFile(file.SerializeToString())
    return pool


def _message(name: str) -> type[Message]:
    return message_factory.GetMessageClass(_pool().FindMessageTypeByName(name))


def encode(name: str, fields: Obj) -> bytes:
    """Returns the request of a call, or a "Response", as protobuf."""
    return json_format.ParseDict(fields, _message(name)()).SerializeToString()


def decode(name: str, data: bytes) -> Obj:
    """The inverse of `encode`."""
    return json_format.MessageToDict(_message(name).FromString(data), preserving_proto_field_name=True)


def entries(values: dict[str, str] | None) -> list[Obj]:
    """Returns a map as `encode` takes it."""
    return [{"key": key, "value": value} for key, value in (values or {}).items()]


async def call(driver: str, socket: Path, name: str, fields: Obj) -> Obj:
    """Calls a driver. Raises Impossible, except when it is to undo something for a volume that is gone."""
    options = [("grpc.default_authority", "localhost")]  # Go servers reject a path as the authority
    async with grpc.aio.insecure_channel(f"unix:{socket}", options) as channel:
        method: grpc.aio.UnaryUnaryMultiCallable[bytes, bytes] = channel.unary_unary(f"/csi.v1.Node/{name}")
        try:
            return decode("Response", await method(encode(name, fields), timeout=_TIMEOUT_S))
        except grpc.aio.AioRpcError as error:
            if name.startswith("NodeUn") and error.code() == grpc.StatusCode.NOT_FOUND:
                return {}
            raise Impossible(f"CSI driver {driver}: {name}: {error.code().name}: {error.details()}") from None
