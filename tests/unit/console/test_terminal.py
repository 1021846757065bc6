import io
import json

import pytest

from kube32.console.terminal import ProgramOutput, escaped


def test_text_is_unchanged() -> None:
    assert escaped("a\tb\r\nñ 日本 👩\u200d💻\n") == "a\tb\r\nñ 日本 👩\u200d💻\n"


def test_text_cannot_reorder_its_line() -> None:
    assert escaped("a\u202eb\u202a\u2066\u2069 שלום") == "a\\u202eb\\u202a\\u2066\\u2069 שלום"


def test_json_keeps_its_meaning() -> None:
    text = "".join(map(chr, range(256)))
    shown = escaped(json.dumps(text, ensure_ascii=False))
    assert json.loads(shown) == text and "\x9b" not in shown and "\x7f" not in shown


@pytest.mark.parametrize(
    ("is_terminal", "expected"), [(True, "é\n\\u001b[2J\ufffd".encode()), (False, b"\xc3\xa9\r\n\x1b[2J\x9b")]
)
def test_a_programs_output_is_escaped_for_a_terminal_only(is_terminal: bool, expected: bytes) -> None:
    class Device(io.BytesIO):
        def isatty(self) -> bool:
            return is_terminal

    device = Device()
    output = ProgramOutput(io.TextIOWrapper(device, "utf-8"))
    for byte in b"\xc3\xa9\r\n\x1b[2J\x9b":
        output.write(bytes([byte]))
    assert device.getvalue() == expected
