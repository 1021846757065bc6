"""Sample objects of every stored kind, and seeded variations of them that follow the contract's schemas."""

import copy
import random
from collections.abc import Iterator
from functools import cache
from importlib.resources import files
from typing import Any

import orjson

from kube32.conformance.session import DATA, Session, manifest
from kube32.contract import resource_of
from kube32.contract.data import load
from kube32.formats import yaml_io
from kube32.model.objects import Obj

SAMPLES: dict[str, Obj] = yaml_io.load((DATA / "objects.yaml").read_text(encoding="utf-8"))
_TIMES = ("2001-02-03T04:05:06Z", "2001-02-03T04:05:06.5+01:00", "2001-02-30T00:00:00Z", "today")
_VALUES: dict[str, tuple[Any, ...]] = {
    "string": ("", "other", "Not valid!", "x" * 64, "a/b", "../up", "192.0.2.1", 'é"\n'),
    "int32": (0, 1, -1, 7, 70000, 2**31, 1.5),
    "int64": (0, 1, -1, 2**53 + 1, 2**63),
    "number": (0, 1.5),
    "bool": (True, False),
    "time": _TIMES,
    "microtime": _TIMES,
    "quantity": ("1500m", "0.5Ki", "1e3", "-1", "2048Ki", "many", 3),
    "int-or-string": (0, 1, -1, 70000, "http", "50%", "150%", "Not valid!"),
    "bytes": ("", "AAH/", "not base64"),
    "any": ({}, 1),
}
_ANY_TYPE: tuple[Any, ...] = (None, 1, "text", True, [], {}, [None], {"unknown": 1})
_KEYS = ("memory", "example.com/key", "Not valid!")
# The response would depend on the cluster's history.
_SKIPPED = ("resourceVersion", "managedFields")


def sample(s: Session, kind: str) -> Obj:
    """The sample of a kind. One of a cluster-scoped kind has a name that is unique to the scenario."""
    fields = orjson.loads(orjson.dumps(SAMPLES[kind]).replace(b"NAMESPACE", s.namespace.encode()))
    return manifest(kind, "sample" if resource_of(kind).namespaced else f"{s.namespace}-sample", **fields)


def variations(obj: Obj, count: int, seed: str) -> Iterator[tuple[str, Obj]]:
    """Yields up to `count` copies of an object, each with a different change and its description."""
    chance, seen = random.Random(seed), set()
    for _ in range(count):
        change, varied = _vary(copy.deepcopy(obj), obj["kind"], (), chance, top=True)
        if change not in seen:
            seen.add(change)
            yield change.removeprefix("."), varied


def _vary(
    value: Any, type_name: str, allowed: tuple[str, ...], chance: random.Random, top: bool = False
) -> tuple[str, Any]:
    """Descends at random to one value and replaces it."""
    type_name = type_name.removesuffix("!")
    fields = _fields(type_name) if type_name in _types() else {}
    if not top and chance.random() < 0.06:
        value = chance.choice(_ANY_TYPE)
    elif type_name.startswith("["):
        change, item = _vary(value[0] if value else None, type_name[1:-1], allowed, chance)
        return (f"[0,1]{change}", [item, item]) if chance.random() < 0.1 else (f"[0]{change}", [item])
    elif type_name.startswith("{"):
        key = chance.choice(_KEYS)
        change, item = _vary(None, type_name[1:-1], (), chance)
        return f"[{key}]{change}", {**(value or {}), key: item}
    elif fields:
        value = value or {}
        name = chance.choices(list(fields), [_weight(name, value.get(name)) for name in fields])[0]
        field = fields[name] if isinstance(fields[name], dict) else {"type": fields[name]}
        change, item = _vary(value.get(name), field["type"], tuple(field.get("enum", ())), chance)
        return f".{name}{change}", {**value, name: item}
    else:
        value = chance.choice((*allowed, "Other") if allowed else _VALUES.get(type_name, _ANY_TYPE))
    return f"={orjson.dumps(value).decode()}", value


def _weight(name: str, value: Any) -> int:
    """Prefers the parts that the sample has, where most validation rules apply."""
    if name in _SKIPPED:
        return 0
    if name in ("spec", "containers"):
        return 30
    return 4 if isinstance(value, dict | list) else 1


def _fields(type_name: str) -> Obj:
    schema = _types()[type_name]
    return {**(_fields(schema["extends"]) if "extends" in schema else {}), **(schema.get("fields") or {})}


@cache
def _types() -> Obj:
    names = [file.name for file in files("kube32.contract").joinpath("schemas").iterdir()]
    return {
        k: v for name in names if name.endswith(".yaml") for k, v in load(f"schemas/{name}")["types"].items()
    }
