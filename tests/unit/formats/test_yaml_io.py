"""The YAML reader and writer agree with the real kubectl, and reject oversized input with one line."""

import json
import os
import random
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from kube32.formats import yaml_io
from kube32.formats.text_files import TextError, decode, read_text

HEAD = "apiVersion: example.com/v1\nkind: Sample\nmetadata: {name: a}\n"
SCALARS = [
    *("2026-03-04 10:00:00", "2026-03-04T10:00:00Z", "2026-03-04", "2026-13-45", "12:30", "1:2.5", "=", "<<"),
    *("y", "N", "yes", "oN", "Off", "TRUE", "tRUE", "~", "null", "nULL", "inf", "NaN", "-.nan", "１２"),
    *("0644", "08", "0o17", "0O17", "0x1F", "0X1f", "-0b11", "1_000", "_1", "1e3", "1E-3", "1.10", "1.", ".5"),
    *("1e999", "1e21", "9223372036854775807", "0b-1", "0x" + "f" * 17, "1.2.3", "100m", "._5", ".5_5"),
]  # fmt: skip
STRUCTURES = """\
keys: {y: a, 0x10: b, 1.50: c, 1e3: d, 12:30: e, 3.14159265358: f, 1234567.0: g, 0.00001: h, off: i}
twice: {a: 1, a: 2}
base: &base {a: 1, b: 1}
merged: [{<<: *base, b: 2}, {b: 2, <<: *base}, {<<: [{a: 3}, *base]}, {"<<": 1}]
again: [&base 7, *base]
tags: [!!str 1, !!int "2", !!float 3, !!binary aGk=, !!timestamp 2026-03-04, ! 12, !!null ""]
empty:
folded: >
  one
  two
"""


def kubectl_reads(data, tmp_path):
    (tmp_path / "in.yaml").write_bytes(data)
    kubectl = Path(sys.executable).with_name("kubectl")
    command = [kubectl, "label", "--local", "-f", tmp_path / "in.yaml", "a=b", "-o", "json"]
    done = subprocess.run(command, capture_output=True, env={"HOME": str(tmp_path)})
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout) | {"metadata": {"name": "a"}}


def scalars():
    rng = random.Random(1)
    count = int(os.environ.get("KUBE32_YAML_SCALARS", "2000"))
    made = {"".join(rng.choices("00011789._+-eExXobf", k=rng.randint(2, 6))) for _ in range(count)}
    return SCALARS + sorted(made)


def test_scalars_resolve_as_in_kubectl(tmp_path):
    typed = scalars()
    text = HEAD + "values:\n" + "".join(f"- {each}\n" for each in typed)
    rows = zip(
        typed, yaml_io.load(text)["values"], kubectl_reads(text.encode(), tmp_path)["values"], strict=True
    )
    assert [(s, a, b) for s, a, b in rows if a != b or isinstance(a, bool) != isinstance(b, bool)] == []


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_keys_aliases_and_tags_in_a_windows_file_read_as_in_kubectl(tmp_path, encoding):
    data = f"---\n{HEAD}{STRUCTURES}---\n".replace("\n", "\r\n").encode(encoding)
    assert yaml_io.load(yaml_io.decode(data)) == kubectl_reads(data, tmp_path)


def test_written_strings_stay_strings_for_every_reader(tmp_path):
    obj = yaml_io.load(HEAD) | {"values": scalars(), "y": {"n": 1.5}}
    text = yaml_io.dump(obj)
    assert kubectl_reads(text.encode(), tmp_path) == yaml.safe_load(text) == yaml_io.load(text) == obj


def test_serialized_nodes_keep_their_spelling():
    text = "".join(f"- {each}\n- '{each}'\n" for each in SCALARS)
    assert yaml_io.serialize(yaml_io.compose(text)) == text


def test_json_escapes_are_read():
    assert yaml_io.load_all(json.dumps({"a": "😀"}, indent="\t")) == [{"a": "😀"}]


def test_an_alias_is_a_copy():
    found = yaml_io.load("a: &x {}\nb: *x")
    assert found["a"] is not found["b"]


def chain(count, width):
    return "- &a0 x\n" + "".join(f"- &a{n + 1} [{f'*a{n},' * width}]\n" for n in range(count))


REJECTED = {
    "line 1: exceeded maximum nesting depth": "[" * 100_000,
    "line 1: exceeded maximum nesting depth of 200": '{"a":' * 900 + "1" + "}" * 900,
    "line 201: exceeded maximum nesting depth": chain(300, 1),
    "line 6: more than 50000 keys and values": chain(10, 9),
    "line 2: aliases expand to more than": f"- &a {'x' * 100_000}\n- [{'*a,' * 1000}]",
    "line 1: undefined or recursive alias": "&a [*a]",
    "line 3: expected one document": "a: 1\n---\nb: 2",
    "line 2: found a tab": "ä:\n\tb: 1",
    "line 2: found the control character U+001B": "ä: 1\nb: \x1b",
    "line 1: a key must be": "a: {{ template }}",
    "line 1: unsupported tag": "a: !secret wifi",
    "line 1: JSON cannot represent the number .inf": "a: .inf",
    "line 1: an integer exceeds 64 bits": "1" * 30,
    "line 1: found character '`' that": "```yaml",
    "line 2: mapping values are not allowed here; line 1 has a no-break space": "a:\xa01\nb: 2",
    "line 1: the merge key << needs a mapping": "<<: 1",
}


@pytest.mark.parametrize("message", REJECTED)
def test_bad_input_gets_one_line(message):
    with pytest.raises(TextError) as error:
        yaml_io.load(REJECTED[message])
    assert str(error.value).startswith(message) and "\n" not in str(error.value)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-16-le", "utf-16-be"])
def test_the_bom_selects_the_encoding_of_yaml(encoding):
    assert yaml_io.decode("\ufeffKüche".encode(encoding)) == "Küche"


@pytest.mark.parametrize("decoder", [decode, yaml_io.decode])
@pytest.mark.parametrize("mark", [b"", b"\xef\xbb\xbf"])
def test_other_encodings_are_not_guessed(decoder, mark):
    with pytest.raises(TextError, match="line 2: invalid UTF-8; save the file as UTF-8"):
        decoder(mark + "a\nü".encode("cp1252"))


@pytest.mark.parametrize("encoding", ["utf-32", "utf-16-le"])
def test_yaml_in_another_unicode_encoding_gets_the_remedy(encoding):
    with pytest.raises(TextError, match=r"line 1: .*; save the file as UTF-8"):
        yaml_io.load(yaml_io.decode("a: b".encode(encoding)))


def test_an_endless_file_is_read_only_up_to_the_limit():
    with pytest.raises(TextError, match="exceeds the limit of 100 bytes"):
        read_text(Path("/dev/zero"), 100)
