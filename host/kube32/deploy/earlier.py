"""What one `deploy` was told by options, the next one need not be told again. An annotation of the object keeps it."""

from dataclasses import replace
from typing import Any

import orjson

from kube32.contract import NAMES
from kube32.model.objects import Obj, annotation, metadata_of
from kube32.project.manifests import PodFlags, container_of, env_names, pod_of
from kube32.system import shell

_KEPT: dict[str, type] = {
    "env": dict,
    "port": int,
    "hardware": str,
    "topics": str,
    "tick": str,
    "memory": str,
}


def remember(obj: Obj, name: str, flags: PodFlags, before: Obj | None) -> tuple[PodFlags, str]:
    """Returns the flags with those of the earlier deployment `before`, and these as a user types them.

    What the object says itself comes first, and so does a flag of now, "" too. All flags are noted in the object.
    """
    earlier = {
        key: left for key, value in _noted(before).items() if (left := _unsaid(key, value, obj, name, flags))
    }
    again: dict[str, Any] = {
        key: {**value, **flags.env} if key == "env" else value for key, value in earlier.items()
    }
    flags = replace(flags, **again)
    noted = {key: value for key in _KEPT if (value := getattr(flags, key))}
    if noted:
        metadata = obj.setdefault("metadata", {})
        text = orjson.dumps(noted).decode()
        metadata["annotations"] = {**(metadata.get("annotations") or {}), NAMES.ann_deployed_with: text}
    return flags, " ".join(_typed(key, value) for key, value in earlier.items())


def _noted(before: Obj | None) -> dict[str, Any]:
    """What the annotation says. Anybody may have written it: what is not as we write it does not count."""
    try:
        found = orjson.loads((annotation(before, NAMES.ann_deployed_with) if before else None) or "{}")
    except ValueError:
        return {}
    if not isinstance(found, dict):
        return {}
    return {key: found[key] for key, kind in _KEPT.items() if isinstance(found.get(key), kind)}


def _unsaid(key: str, value: Any, obj: Obj, name: str, flags: PodFlags) -> Any:
    """What is left of an earlier flag: nothing if a flag or the object says something else now."""
    if obj["kind"] == "Device":
        field = {"memory": "memory", "tick": "intervalMs"}.get(key)
        return value if field and field not in obj["spec"] and getattr(flags, key) is None else None
    pod = pod_of(obj) or {}
    container = container_of(pod, name)
    if key == "env":
        said = env_names(pod, name) | flags.removed_env
        return {variable: str(text) for variable, text in value.items() if variable not in said}
    if getattr(flags, key) is not None:
        return None
    if key == "memory" and "memory" in ((container.get("resources") or {}).get("limits") or {}):
        return None
    annotations = metadata_of(pod).get("annotations") or {}
    noted_at = {"topics": NAMES.ann_topics, "tick": NAMES.ann_tick_interval}.get(key)
    return None if noted_at in annotations else value


def _typed(key: str, value: Any) -> str:
    if key == "env":
        return " ".join(f"--env {shell.quote(f'{variable}={text}')}" for variable, text in value.items())
    return f"--{key} {shell.quote(str(value))}"
