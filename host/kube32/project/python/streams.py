"""Gives a Python program's Service the event streams that its code declares."""

from kube32.console.errors import UserError
from kube32.contract import CONSTANTS, NAMES
from kube32.model import event_streams
from kube32.model.objects import Obj, annotation
from kube32.project import manifests
from kube32.python.program import Program


def annotate(objects: list[Obj], pod: Obj, program: Program) -> None:
    """Adds them to the streams of each Service that selects the pod. Raises UserError if none does."""
    if not program.needs.streams:
        return
    services = [obj for obj in objects if obj["kind"] == "Service" and manifests.selects(obj, pod)]
    if not services:
        raise UserError(
            "stream() needs a Service that selects the pod: add one to pod.yaml", 1, file=program.file
        )
    for service in services:
        streams = dict(event_streams.parse(annotation(service, NAMES.ann_event_stream) or ""))
        for path, topics in program.needs.streams.items():
            streams[path] = streams.get(path, frozenset()).union(topics)
        value, limit = event_streams.render(streams), CONSTANTS.event_stream_annotation_bytes
        if len(value.encode()) > limit:
            raise UserError(
                f"the paths and topics of the streams take more than {limit} bytes", 1, file=program.file
            )
        metadata = service.setdefault("metadata", {})
        metadata["annotations"] = {**(metadata.get("annotations") or {}), NAMES.ann_event_stream: value}
