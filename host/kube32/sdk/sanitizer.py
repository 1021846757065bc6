"""The compiler's run-time checks for C and C++, and the handlers that report what they find."""

import os
import subprocess
from functools import cache

from kube32.sdk.rendering import environment

_CHECKS = (
    *("alignment", "array-bounds", "bool", "builtin", "enum", "float-cast-overflow"),
    *("integer-divide-by-zero", "local-bounds", "nonnull-attribute", "null", "object-size"),
    *("pointer-overflow", "return", "returns-nonnull-attribute", "shift-base", "shift-exponent"),
    *("signed-integer-overflow", "unreachable", "vla-bound"),
)
# By default, clang 16 and later do not check an array that is the last member of its struct.
_TRAILING_ARRAYS = "-fstrict-flex-arrays=1"
# By the names of the handlers in LLVM's minimal runtime.
_MESSAGES = {
    "add_overflow": "signed addition overflows",
    "sub_overflow": "signed subtraction overflows",
    "mul_overflow": "signed multiplication overflows",
    "negate_overflow": "negation overflows",
    "divrem_overflow": "division by zero, or a division that overflows",
    "shift_out_of_bounds": "shift out of range",
    "out_of_bounds": "array index out of bounds",
    "local_out_of_bounds": "access outside an object",
    "type_mismatch": "null or misaligned pointer, or access outside an object",
    "alignment_assumption": "pointer lacks its assumed alignment",
    "pointer_overflow": "pointer arithmetic overflows or uses a null pointer",
    "float_cast_overflow": "floating-point value does not fit the integer type",
    "load_invalid_value": "invalid value of a bool or enum",
    "invalid_builtin": "invalid argument of a builtin",
    "nonnull_arg": "null pointer passed as a nonnull argument",
    "nonnull_return": "null pointer returned from a returns_nonnull function",
    "vla_bound_not_positive": "variable-length array without a positive length",
    "builtin_unreachable": "__builtin_unreachable was reached",
    "missing_return": "function ends without returning a value",
}


@cache
def options(compiler: tuple[str, ...]) -> tuple[str, ...]:
    """They go straight to the front end, because `zig cc` would otherwise substitute its own runtime."""
    chosen = [f"-fsanitize={','.join(_CHECKS)}", "-fsanitize-minimal-runtime", "-stack-protector", "2"]
    # The optimizer would merge a function's calls of a handler that cannot return, and with them their lines.
    recoverable = (check for check in _CHECKS if check not in ("return", "unreachable"))
    chosen.append(f"-fsanitize-recover={','.join(recoverable)}")
    probe = [*compiler, "-Xclang", _TRAILING_ARRAYS, "-E", "-x", "c", os.devnull]
    if subprocess.run(probe, capture_output=True, check=False).returncode == 0:
        chosen.append(_TRAILING_ARRAYS)
    return tuple(word for option in chosen for word in ("-Xclang", option))


def runtime() -> str:
    """The source of the handlers."""
    return environment().get_template("sanitizer.c.j2").render(messages=_MESSAGES)
