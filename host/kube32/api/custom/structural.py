"""Checks that the openAPIV3Schema of a CustomResourceDefinition is structural, with kube-apiserver's rules.

The depth of the schema and the size of its patterns are limited, because the schema comes from a client.
"""

from collections.abc import Iterator
from dataclasses import dataclass

from kube32.api.admission.problems import Problems
from kube32.api.custom.regex import Regex
from kube32.api.custom.regex_syntax import PatternError
from kube32.contract import text
from kube32.model.objects import Obj

_TYPES = ("array", "boolean", "integer", "number", "object", "string")
_SCALARS = ("string", "number", "integer", "boolean")
_UNSUPPORTED = (
    "$ref",
    "definitions",
    "dependencies",
    "id",
    "additionalItems",
    "patternProperties",
    "$schema",
)
_LIST_TYPES = ("atomic", "map", "set")
_MAP_TYPES = ("atomic", "granular")
_NESTED = ("allOf", "anyOf", "oneOf")
# Where a schema stands, by what is said of one without a type there.
_ROOT, _FIELD, _ITEM = text.custom.type_root(), text.custom.type_field(), text.custom.type_item()
_NESTED_EMPTY = ("title", "description", "type", "x-kubernetes-list-type", "x-kubernetes-map-type")
_NESTED_FALSE = (
    "nullable",
    "x-kubernetes-preserve-unknown-fields",
    "x-kubernetes-embedded-resource",
    "x-kubernetes-int-or-string",
)
# The only `anyOf` that may set types: it is how x-kubernetes-int-or-string is written out.
_INT_OR_STRING = [{"type": "integer"}, {"type": "string"}]


def check_structural(schema: Obj, path: str, problems: Problems) -> None:
    """Adds a problem for everything in the schema that is not structural."""
    _Structural(problems, [problems.limits.custom_pattern_states]).place(schema, path, _ROOT, 0)


def rules_in(schema: Obj, path: str) -> Iterator[str]:
    """Yields the paths of all schemas that have CEL rules."""
    todo = [(schema, path)]
    while todo:
        found, at = todo.pop()
        if found.get("x-kubernetes-validations"):
            yield at
        todo += [(inner, f"{at}{where}") for inner, where in _inner(found)]


def _inner(schema: Obj) -> Iterator[tuple[Obj, str]]:
    for name, inner in (schema.get("properties") or {}).items():
        if isinstance(inner, dict):
            yield inner, f".properties[{name}]"
    for word in ("items", "additionalProperties"):
        if isinstance(schema.get(word), dict):
            yield schema[word], f".{word}"


@dataclass(slots=True)
class _Structural:
    problems: Problems
    states: list[int]

    def place(self, schema: Obj, path: str, level: str, depth: int) -> None:
        """Checks the schema of one field and of everything below it."""
        problems = self.problems
        if depth >= problems.limits.custom_schema_depth:
            problems.forbidden(path, text.custom.depth(limit=problems.limits.custom_schema_depth))
            return
        self._words(schema, path)
        self._type(schema, path, level)
        self._children(schema, path, depth)
        self._lists(schema, path)
        self._embedded(schema, path, level)
        for word in _NESTED:
            for index, inner in enumerate(schema.get(word) or ()):
                if not _is_int_or_string(schema, word, index, inner):
                    self._nested(inner, f"{path}.{word}[{index}]", depth + 1, [(schema, path)])
        if isinstance(schema.get("not"), dict):
            self._nested(schema["not"], f"{path}.not", depth + 1, [(schema, path)])

    def _words(self, schema: Obj, path: str) -> None:
        """Checks keywords that are refused at any level."""
        problems = self.problems
        for word in _UNSUPPORTED:
            if schema.get(word):
                problems.forbidden(f"{path}.{word}", text.custom.not_supported(word=word))
        if schema.get("uniqueItems"):
            problems.forbidden(f"{path}.uniqueItems", text.custom.unique_items())
        kind = schema.get("type")
        if kind == "null":
            problems.forbidden(f"{path}.type", text.custom.type_null())
        elif kind and kind not in _TYPES:
            problems.unsupported(f"{path}.type", kind, _TYPES)
        if isinstance(schema.get("items"), list):
            problems.forbidden(f"{path}.items", text.custom.items_form())
        pattern = schema.get("pattern")
        if pattern:
            self._pattern(pattern, f"{path}.pattern")

    def _pattern(self, pattern: str, path: str) -> None:
        try:
            self.states[0] -= Regex(pattern).size
        except PatternError as error:
            self.problems.invalid(path, pattern, text.custom.pattern(cause=error))
            return
        if self.states[0] < 0:
            self.problems.forbidden(
                path, text.custom.patterns_large(limit=self.problems.limits.custom_pattern_states)
            )

    def _type(self, schema: Obj, path: str, level: str) -> None:
        problems, kind = self.problems, schema.get("type")
        if schema.get("x-kubernetes-int-or-string"):
            return  # it says the type, whatever stands beside it
        if not kind and not schema.get("x-kubernetes-preserve-unknown-fields"):
            if not schema.get("x-kubernetes-embedded-resource"):
                problems.required(f"{path}.type", level)
        elif level == _ROOT and kind and kind != "object":
            problems.invalid(f"{path}.type", kind, text.custom.root_object())

    def _children(self, schema: Obj, path: str, depth: int) -> None:
        problems, additional = self.problems, schema.get("additionalProperties")
        for name, inner in (schema.get("properties") or {}).items():
            self.place(inner, f"{path}.properties[{name}]", _FIELD, depth + 1)
        if isinstance(schema.get("items"), dict):
            self.place(schema["items"], f"{path}.items", _ITEM, depth + 1)
        elif schema.get("type") == "array" and not schema.get("items"):
            problems.required(f"{path}.items", text.custom.items_required())
        if additional is None:
            return
        if additional is False:
            problems.forbidden(f"{path}.additionalProperties", text.custom.additional_false())
        elif schema.get("properties"):
            problems.forbidden(f"{path}.additionalProperties", text.custom.additional_both())
        elif depth == 0:
            problems.forbidden(f"{path}.additionalProperties", text.custom.root_additional())
        elif isinstance(additional, dict):
            self.place(additional, f"{path}.additionalProperties", _FIELD, depth + 1)
        elif additional is not True:
            problems.invalid(f"{path}.additionalProperties", additional, text.custom.additional_form())

    def _embedded(self, schema: Obj, path: str, level: str) -> None:
        problems, properties = self.problems, schema.get("properties") or {}
        embedded = bool(schema.get("x-kubernetes-embedded-resource"))
        if embedded:
            kind = schema.get("type")
            if not kind:
                problems.required(f"{path}.type", text.custom.embedded_object())
            elif kind != "object":
                problems.invalid(f"{path}.type", kind, text.custom.embedded_object())
            if schema.get("additionalProperties") is not None:
                problems.forbidden(f"{path}.additionalProperties", text.custom.embedded_additional())
            if not properties and not schema.get("x-kubernetes-preserve-unknown-fields"):
                problems.required(f"{path}.properties", text.custom.embedded_properties())
        if not embedded and level != _ROOT:
            return
        for name, wanted in (("kind", "string"), ("apiVersion", "string"), ("metadata", "object")):
            found = properties.get(name)
            if isinstance(found, dict) and found.get("type") not in (None, wanted):
                where = f"{path}.properties[{name}].type"
                problems.invalid(where, found["type"], text.custom.must_be(type=wanted))
        inner = (properties.get("metadata") or {}).get("properties") or {}
        if level == _ROOT and set(inner) - {"name", "generateName"}:
            problems.forbidden(f"{path}.properties[metadata]", text.custom.root_metadata())

    def _lists(self, schema: Obj, path: str) -> None:
        problems = self.problems
        map_type, list_type = schema.get("x-kubernetes-map-type"), schema.get("x-kubernetes-list-type")
        if map_type and map_type not in _MAP_TYPES:
            problems.unsupported(f"{path}.x-kubernetes-map-type", map_type, _MAP_TYPES)
        elif map_type and schema.get("type") != "object":
            problems.invalid(f"{path}.type", schema.get("type") or "", text.custom.map_type_object())
        keys = schema.get("x-kubernetes-list-map-keys") or []
        if list_type and list_type not in _LIST_TYPES:
            problems.unsupported(f"{path}.x-kubernetes-list-type", list_type, _LIST_TYPES)
            return
        if list_type and schema.get("type") != "array":
            problems.invalid(f"{path}.type", schema.get("type") or "", text.custom.list_type_array())
        if keys and list_type != "map":
            problems.invalid(f"{path}.x-kubernetes-list-type", list_type or "", text.custom.list_keys_alone())
        items = schema.get("items")
        if list_type in ("map", "set") and isinstance(items, dict) and items.get("nullable"):
            problems.forbidden(f"{path}.items.nullable", text.custom.set_items_nullable(type=list_type))
        if list_type == "map" and isinstance(items, dict):
            self._map_keys(keys, items, path)

    def _map_keys(self, keys: list[str], items: Obj, path: str) -> None:
        problems = self.problems
        if not keys:
            problems.required(f"{path}.x-kubernetes-list-map-keys", text.custom.list_keys_missing())
        if items.get("type") != "object":
            problems.invalid(f"{path}.items.type", items.get("type") or "", text.custom.list_items_object())
        for index, key in enumerate(keys):
            found = (items.get("properties") or {}).get(key)
            if found is None:
                problems.invalid(
                    f"{path}.x-kubernetes-list-map-keys[{index}]", key, text.custom.list_key_unknown()
                )
                continue
            where = f"{path}.items.properties[{key}]"
            if found.get("type") not in _SCALARS:
                problems.invalid(f"{where}.type", found.get("type") or "", text.custom.list_key_scalar())
            if found.get("default") is None and key not in (items.get("required") or ()):
                problems.required(f"{where}.default", text.custom.list_key_required())

    def _nested(self, schema: Obj, path: str, depth: int, outer: list[tuple[Obj, str]]) -> None:
        """Checks a schema inside allOf, anyOf, oneOf or not. It may only restrict fields that are declared outside."""
        problems = self.problems
        if depth >= problems.limits.custom_schema_depth:
            problems.forbidden(path, text.custom.depth(limit=problems.limits.custom_schema_depth))
            return
        self._words(schema, path)
        for word in _NESTED_EMPTY:
            if schema.get(word):
                problems.forbidden(f"{path}.{word}", text.custom.nested_empty())
        for word in ("default", "additionalProperties", "x-kubernetes-validations"):
            if schema.get(word) is not None:
                problems.forbidden(f"{path}.{word}", text.custom.nested_undefined())
        for word in _NESTED_FALSE:
            if schema.get(word):
                problems.forbidden(f"{path}.{word}", text.custom.nested_false())
        for inner, where, known in _narrowed(schema, path, outer):
            if not known:
                missing = f"{outer[0][1]}{where[len(path) :]}"
                problems.required(missing, text.custom.nested_known(path=where))
            self._nested(inner, where, depth + 1, known or [({}, where)])
        for word in _NESTED:
            for index, inner in enumerate(schema.get(word) or ()):
                self._nested(inner, f"{path}.{word}[{index}]", depth + 1, outer)
        if isinstance(schema.get("not"), dict):
            self._nested(schema["not"], f"{path}.not", depth + 1, outer)


def _narrowed(
    schema: Obj, path: str, outer: list[tuple[Obj, str]]
) -> Iterator[tuple[Obj, str, list[tuple[Obj, str]]]]:
    """Yields the fields inside an alternative, each with the schemas of the same field outside it."""
    around, at = outer[0]
    for name, inner in (schema.get("properties") or {}).items():
        found = (around.get("properties") or {}).get(name)
        if found is None and isinstance(around.get("additionalProperties"), dict):
            found = around["additionalProperties"]
        if found is None and around.get("x-kubernetes-preserve-unknown-fields"):
            found = around
        known = [(found, f"{at}.properties[{name}]")] if isinstance(found, dict) else []
        yield inner, f"{path}.properties[{name}]", known
    if isinstance(schema.get("items"), dict):
        found = around.get("items")
        known = [(found, f"{at}.items")] if isinstance(found, dict) else []
        yield schema["items"], f"{path}.items", known


def _is_int_or_string(schema: Obj, word: str, index: int, inner: Obj) -> bool:
    """Whether this is the one alternative that x-kubernetes-int-or-string allows."""
    if not schema.get("x-kubernetes-int-or-string"):
        return False
    if word == "anyOf":
        return bool(schema["anyOf"] == _INT_OR_STRING)
    return word == "allOf" and index == 0 and inner.get("anyOf") == _INT_OR_STRING
