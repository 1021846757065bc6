"""Rewording a message cannot change which value the firmware puts in which placeholder."""

import pytest
from kube32_build.generate import firmware
from kube32_build.generate.message_fragments import FRAGMENTS, shortened

from kube32.boards import catalog
from kube32.console.errors import UserError
from kube32.contract.texts import sections


def header_with(monkeypatch, wording):
    reworded = sections()
    reworded["firmware"] = reworded["firmware"] | {"wrong_chip": wording}
    monkeypatch.setattr(firmware, "sections", lambda: reworded)
    return firmware.render(catalog.board("native"))["messages.hpp"]


def test_reordered_placeholders_keep_their_arguments(monkeypatch):
    header = header_with(monkeypatch, "{node} is {expected}, not {found}")
    stored = firmware.literal(shortened("\2 is \3, not \1"))
    assert f"Text<3> wrong_chip{{{stored}}}; // found, node, expected" in header


def test_every_shortened_message_expands_to_itself():
    table = [*map(chr, range(128)), *FRAGMENTS]
    assert len(table) == 256
    for section in sections().values():
        for message in section.values():
            assert "".join(table[byte] for byte in shortened(message)) == message


def test_a_message_that_is_not_ascii_stops_the_build(monkeypatch):
    with pytest.raises(UserError, match="wrong_chip must be ASCII"):
        header_with(monkeypatch, "{node} is {expected} \N{EM DASH} not {found}")


def test_a_renamed_placeholder_stops_the_build(monkeypatch):
    with pytest.raises(
        UserError, match=r"wrong_chip has the placeholders chip, node, expected, but C\+\+ passes"
    ):
        header_with(monkeypatch, "{chip} {node} {expected}")
