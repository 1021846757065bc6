"""Reads and writes users' YAML as kubectl does, with limits on size, nesting and alias expansion."""

from kube32.formats.yaml_io.nodes import FILE_BYTES, compose, decode
from kube32.formats.yaml_io.values import load, load_all, not_yaml, value_of
from kube32.formats.yaml_io.writer import dump, serialize

__all__ = [
    "FILE_BYTES",
    "compose",
    "decode",
    "dump",
    "load",
    "load_all",
    "not_yaml",
    "serialize",
    "value_of",
]
