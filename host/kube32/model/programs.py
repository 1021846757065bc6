"""The forms of a Python program in an annotation or in a Device's spec (docs/internals/python.md, "Delivery").

Plain: the packed code itself, as the runtime reads it. Upload: a WebAssembly module that ends with a zero byte and the
plain form, in base64. Reference: that module's digest, which the API server leaves in the place of an upload.
"""

import base64
import hashlib
import re

from kube32.contract import NAMES
from kube32.formats import leb128
from kube32.model.objects import Obj, annotation

REFERENCE = re.compile(NAMES.program_reference_prefix + "([0-9a-f]{64})")
# The least that the module store accepts: a memory, and an empty function that is exported as _start.
_SECTIONS = bytes.fromhex("010401600000 03020100 0503010000 070a01065f73746172740000 0a040102000b")


def _module(plain: str) -> bytes:
    content = b"\0" + plain.encode()  # a custom section with an empty name
    size = leb128.padded(len(content), 5)
    return base64.b64decode(NAMES.program_upload_prefix) + _SECTIONS + b"\0" + size + content


def stored_bytes(program: str) -> int:
    """The size of the module in which a cluster stores a plain program or an upload."""
    return len(base64.b64decode(as_upload(program)))


def plain_of(module: bytes) -> bytes:
    """The code in a stored program."""
    return module.rpartition(b"\0")[2]


def is_plain(program: str) -> bool:
    """Whether it is neither an upload nor a reference."""
    return not program.startswith((NAMES.program_upload_prefix, NAMES.program_reference_prefix))


def as_upload(program: str) -> str:
    """Wraps a plain program. The other forms stay as they are."""
    return base64.b64encode(_module(program)).decode() if is_plain(program) else program


def as_reference(program: str) -> str:
    """The same for all forms of one program."""
    if program.startswith(NAMES.program_reference_prefix):
        return program
    return NAMES.program_reference_prefix + hashlib.sha256(base64.b64decode(as_upload(program))).hexdigest()


def reference_of(pod: Obj) -> str | None:
    """The reference to a pod's program, if that is stored."""
    program = annotation(pod, NAMES.ann_python_code) or ""
    return program if REFERENCE.fullmatch(program) else None


def is_constants_runtime(image: object) -> bool:
    """Whether the image is a Python runtime with a constant segment."""
    return str(image).startswith(NAMES.image_prefix + NAMES.constants_runtime_prefix)
