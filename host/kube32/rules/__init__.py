"""Compiles a rules file to a pod that runs the prebuilt rules module (docs/guide/rules.md)."""

from kube32.model.rule_sets import LABEL
from kube32.rules.objects import Compiled, compile_text, pod_name, read_file, render

__all__ = ["LABEL", "Compiled", "compile_text", "pod_name", "read_file", "render"]
