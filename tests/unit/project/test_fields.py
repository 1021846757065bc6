"""Every kind of YAML file has the same merge keys, numbers, suggestions, encodings and places of errors."""

from collections.abc import Callable
from dataclasses import dataclass

import pytest

from kube32.boards.fields import read_fields
from kube32.console.errors import UserError
from kube32.operations.board.actions import read_part
from kube32.project import device_file, secrets, socket_settings
from kube32.project.files import files_of
from kube32.project.page import settings as page_settings
from kube32.rules import objects
from kube32.testing import plan


@dataclass
class Kind:
    """`head` is the text above a mapping that has the numeric `field`. `read` returns that field's value."""

    file: str
    head: str
    indent: int
    field: str
    number: int
    read: Callable
    has_schema: bool = False
    """Whether nodes validate the mapping as JSON, in which a quoted number is text."""

    def value(self, folder, *lines, encoding="utf-8", newline="\n"):
        text = self.head + "".join(f"{' ' * self.indent}{line}\n" for line in lines)
        (folder / self.file).write_text(text, encoding, newline=newline)
        return self.read(folder / self.file)

    def error(self, folder, *lines, **options):
        """The message of the error, which must be at the last line."""
        with pytest.raises(UserError) as raised:
            self.value(folder, *lines, **options)
        assert (raised.value.file, raised.value.line) == (
            folder / self.file,
            self.head.count("\n") + len(lines),
        )
        assert self.file not in raised.value.message.partition(" ")[0]
        return raised.value.message


def sockets(file):
    device_file.read(file)
    return socket_settings.read(file.parent).count


def page_port(file):
    device_file.read(file)
    return page_settings.read(files_of(file.parent)).port


def interval(file):
    return device_file.read(file)[0].device["spec"]["intervalMs"]


def pulses(file):
    return int(plan.read(file).steps[0].title.split()[2])


def maximum(file):
    return objects.compile_text(objects.read_file(file), file, []).numbers[0]["spec"]["config"]["max"]


AIR = "devices:\n  air:\n    driver: sht3x\n"
WITH_FIELDS = {
    "setting": Kind("devices.yaml", "name: shed\n", 0, "sockets", 12, sockets),
    "page": Kind("devices.yaml", "page:\n  public: true\n", 2, "port", 30100, page_port),
    "device": Kind("devices.yaml", AIR, 4, "intervalMs", 2000, interval, has_schema=True),
    "rules": Kind("rules.yaml", "numbers:\n  level:\n    min: 0\n", 4, "max", 12, maximum),
    "test": Kind("test.yaml", "steps: [restart]\n", 0, "timeout", 12, lambda file: plan.read(file).timeout_s),
    "step": Kind("test.yaml", "steps:\n- pulse:\n    pin: 4\n", 4, "count", 12, pulses),
    "part": Kind(
        "a.yaml", "model: registers\n", 0, "address", 64, lambda file: read_part(file)["a"]["address"], True
    ),
    "board": Kind(
        "a.yaml", "name: A\n", 0, "heap_bytes", 4000, lambda file: read_fields(file)["heap_bytes"].value
    ),
}
ALL = WITH_FIELDS | {
    "secrets": Kind("secrets.yaml", "A: b\n", 0, "PIN", 12, lambda file: int(secrets.read(file)["PIN"])),
}


def each(kinds):
    return pytest.mark.parametrize("kind", kinds.values(), ids=kinds)


@each(WITH_FIELDS)
@pytest.mark.parametrize("form", ["{0}", "{0}.0", "0{0}", "{0:#x}", "{0}e0", "+{0}", "'{0}'"])
def test_a_number_has_the_same_forms(tmp_path, kind, form):
    if kind.has_schema:
        form = form.strip("'")
    assert kind.value(tmp_path, f"{kind.field}: {form.format(kind.number)}") == kind.number


@each(ALL)
def test_a_merge_key_supplies_what_the_mapping_lacks(tmp_path, kind):
    own, other = f"{kind.field}: {kind.number}", f"{kind.field}: {kind.number + 1}"
    assert kind.value(tmp_path, f"<<: {{{own}}}") == kind.number
    assert kind.value(tmp_path, f"<<: [{{{own}}}, {{{other}}}]") == kind.number
    assert kind.value(tmp_path, f"<<: {{{other}}}", own) == kind.number
    assert kind.value(tmp_path, own, f"<<: {{{other}}}") == kind.number
    kind.error(tmp_path, "<<: 5")


def test_a_devices_settings_also_outrank_those_that_it_merges(tmp_path):
    (tmp_path / "devices.yaml").write_text(
        "devices:\n"
        "  pump: {driver: switch, pins: {pin: 4}, config: &relay {active: low, max-on-s: 600}}\n"
        "  valve: {driver: switch, pins: {pin: 5}, config: {max-on-s: 10, <<: *relay}}\n"
    )
    valve = device_file.read(tmp_path / "devices.yaml")[1].device
    assert valve["spec"]["config"] == {"active": "low", "max-on-s": 10}


@each(WITH_FIELDS)
def test_a_misspelled_field_gets_a_suggestion(tmp_path, kind):
    assert f"did you mean '{kind.field}'?" in kind.error(tmp_path, f"{kind.field}x: {kind.number}")


@each(ALL)
def test_a_field_cannot_be_given_twice(tmp_path, kind):
    kind.error(tmp_path, *[f"{kind.field}: {kind.number}"] * 2)


@each(ALL)
def test_a_syntax_error_has_its_line(tmp_path, kind):
    kind.error(tmp_path, f"{kind.field}: a: b")


@each(ALL)
@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_a_file_from_windows_is_read(tmp_path, kind, encoding):
    line = f"{kind.field}: {kind.number} # Küche"
    assert kind.value(tmp_path, line, encoding=encoding, newline="\r\n") == kind.number


@each(ALL)
def test_another_encoding_gets_the_line_and_the_remedy(tmp_path, kind):
    message = kind.error(tmp_path, f"{kind.field}: {kind.number} # Küche", encoding="cp1252")
    assert message == "invalid UTF-8; save the file as UTF-8 text"
