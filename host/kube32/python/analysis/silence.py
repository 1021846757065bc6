"""Finds where a driver with a measurement reports that it has nothing new."""

import ast

from kube32.python.analysis.values import Call

UNITS_WITHOUT_EXPIRY = ("", "bool", "count", "text", "str", "string", "uid")
"""As in firmware/modules/drivers/expiry.h."""


def place_of(readings: Call, tree: ast.Module) -> str:
    """The file and line at which the function that `driver.readings` decorates returns None, or ""."""
    units = {unit for values in readings.arguments.values() for unit in values}
    if units.issubset(UNITS_WITHOUT_EXPIRY):
        return ""
    for function in ast.walk(tree):
        if (
            isinstance(function, ast.FunctionDef | ast.AsyncFunctionDef)
            and readings.node in function.decorator_list
        ):
            for node in ast.walk(function):
                match node:
                    case ast.Return(None | ast.Constant(None)):
                        return f"{readings.file}:{node.lineno}"
                    case ast.If(orelse=[]) if node is function.body[-1]:
                        return f"{readings.file}:{node.lineno}"
    return ""
