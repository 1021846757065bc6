"""How a pod gets its Python program (in C++: firmware/src/controllers/devices/objects.cpp).

The program and the REPL's input are annotations, which the runtime reads as files. Only a user who may change
the pod can therefore give it code.
"""

from kube32.contract import NAMES
from kube32.model.objects import Obj

TICK = "100ms"
"""The tick interval that the runtime expects. It requests earlier ticks when it needs them."""
VOLUME = "python"
_FILES = {"code": NAMES.ann_python_code, "repl": NAMES.ann_python_repl}


def mount_program(spec: Obj, container: Obj) -> None:
    """Adds the volume with both annotations to a pod's spec and its container, unless they have it."""
    items = [
        {"path": path, "fieldRef": {"fieldPath": f"metadata.annotations['{annotation}']"}}
        for path, annotation in _FILES.items()
    ]
    for entries, entry in (
        (spec.setdefault("volumes", []), {"name": VOLUME, "downwardAPI": {"items": items}}),
        (container.setdefault("volumeMounts", []), {"name": VOLUME, "mountPath": f"/{VOLUME}"}),
    ):
        # It keeps its place, because another order of the volumes would replace a Deployment's pods.
        place = next((at for at, other in enumerate(entries) if other.get("name") == VOLUME), len(entries))
        entries[:] = [other for other in entries if other.get("name") != VOLUME]
        entries.insert(place, entry)
    # The termination message is then the traceback.
    container.setdefault("terminationMessagePolicy", "FallbackToLogsOnError")
