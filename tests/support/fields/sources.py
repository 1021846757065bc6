"""Finds the keys that each definition of a Python, C++ or JavaScript file uses."""

import ast
import re
from collections import defaultdict
from functools import cache

_CPP_STRING = re.compile(r'//.*|\'(?:[^\'\\\n]|\\.)\'|"((?:[^"\\\n]|\\.)*)"')
_JS_MEMBER = re.compile(r"//.*|(?:\.|[{,] )(\w+)")  # also in a destructuring assignment
_PLACEHOLDER = re.compile(r"\{(\w+)\}")
# A definition starts in the first column, and everything that belongs to it is indented or closes it.
_START = re.compile(r"^(?=[A-Za-z\[])", re.MULTILINE)
_NAME = re.compile(r"(?:class|struct) (\w+)(?: final)? [:{]|(\w+)(?:\[\w*\])?(?:\(| =)")


def _keys(texts):
    """A key stands alone, in a dotted path or as a placeholder. A text with a space is a sentence."""
    words = [text for text in texts if " " not in text]
    return {key for word in words for key in (word, *word.split("."), *_PLACEHOLDER.findall(word))}


def _of_python(source):
    found = defaultdict(set)
    for outer in ast.parse(source).body:
        is_class = isinstance(outer, ast.ClassDef)
        for node in outer.body if is_class else [outer]:
            constants = (each.value for each in ast.walk(node) if isinstance(each, ast.Constant))
            keys = _keys(value for value in constants if isinstance(value, str))
            for name in _names(node):
                found[name] |= keys
            if is_class and isinstance(node, ast.AnnAssign):  # a field of a model
                found[outer.name].add(node.target.id)
    return found


def _names(node):
    if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
        return [node.name]
    target = node.targets[0] if isinstance(node, ast.Assign) else getattr(node, "target", None)
    return [each.id for each in ast.walk(target) if isinstance(each, ast.Name)] if target else []


def _of_braces(source, key_pattern):
    found = defaultdict(set)
    for definition in _START.split(source):
        if name := _NAME.search(definition):
            found[name[1] or name[2]] |= _keys(key_pattern.findall(definition))
    return found


@cache
def definitions(path):
    """The keys of each definition by its unqualified name. In C++, a method inside its class counts as the class."""
    source = path.read_text(encoding="utf-8")
    if path.suffix == ".py":
        return dict(_of_python(source))
    return dict(_of_braces(source, _JS_MEMBER if path.suffix == ".js" else _CPP_STRING))
