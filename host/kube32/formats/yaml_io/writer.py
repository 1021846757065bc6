"""Writes YAML that kubectl and PyYAML both read back unchanged."""

from typing import Any

import yaml

from kube32.formats.yaml_io.nodes import MAP, SEQ
from kube32.formats.yaml_io.scalars import STR, tag_of

_SafeDumper: Any = getattr(yaml, "CSafeDumper", yaml.SafeDumper)


class Dumper(_SafeDumper):  # type: ignore[misc]
    """Also quotes the strings that only kubectl would read as another type, such as "y" and "1e3"."""


def _string(dumper: Dumper, text: str) -> yaml.ScalarNode:
    return yaml.ScalarNode(STR, text, style=None if tag_of(text) == STR else "'")


Dumper.add_representer(str, _string)


class _Serializer(yaml.SafeDumper):
    """Resolves tags as `compose` does, so that unquoted scalars stay unquoted."""

    def resolve(self, kind: type, value: Any, implicit: Any) -> str:
        if kind is yaml.ScalarNode:
            return tag_of(value) if implicit[0] else STR
        return MAP if kind is yaml.MappingNode else SEQ


def dump(*documents: Any, allow_unicode: bool = False) -> str:
    """Returns JSON values as YAML documents, with keys in their order."""
    return str(yaml.dump_all(documents, Dumper=Dumper, sort_keys=False, allow_unicode=allow_unicode))


def serialize(node: yaml.Node) -> str:
    """Returns a document from `compose` as text, with each scalar as it was typed."""
    return str(yaml.serialize(node, Dumper=_Serializer, allow_unicode=True, width=1 << 20))
