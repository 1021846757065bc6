"""The reader's model against frames from ISO 14443-3, and what it must refuse."""

import pytest

from kube32.hardware.mfrc522 import Mfrc522, Tag

READY = {0x14: 0x83, 0x15: 0x40, 0x2A: 0x80}
RX_IRQ, TIMER_IRQ = 0x20, 0x01


def reader(settings=READY):
    made = Mfrc522()
    made.tag = Tag(bytes.fromhex("11223344"))
    for register, value in settings.items():
        made.write(register, value)
    return made


def exchange(chip, frame, last_bits=0):
    for register, value in ((0x04, 0x7F), *((0x09, byte) for byte in bytes.fromhex(frame)), (0x01, 0x0C)):
        chip.write(register, value)
    chip.write(0x0D, 0x80 | last_bits)
    return bytes(chip.read(0x09) for _ in range(chip.read(0x0A))).hex()


@pytest.mark.parametrize(("data", "crc"), [("0000", "a01e"), ("1234", "26cf"), ("5000", "57cd")])
def test_the_crc_is_that_of_type_a(data, crc):
    chip = reader()
    for byte in bytes.fromhex(data):
        chip.write(0x09, byte)
    chip.write(0x01, 0x03)
    assert bytes([chip.read(0x22), chip.read(0x21)]).hex() == crc


def test_a_halted_tag_answers_only_wupa():
    chip = reader()
    assert (exchange(chip, "26", 7), exchange(chip, "9320")) == ("0400", "1122334444")
    chip.write(0x12, 0x80)
    assert (exchange(chip, "93701122334444"), exchange(chip, "5000")) == ("08b6dd", "")
    chip.write(0x12, 0)
    assert (exchange(chip, "26", 7), exchange(chip, "52", 7)) == ("", "0400")


def test_a_select_without_its_crc_sends_the_tag_back_to_sleep():
    chip = reader()
    assert [exchange(chip, "52", 7), exchange(chip, "93701122334444"), exchange(chip, "9320")] == [
        "0400",
        "",
        "",
    ]


@pytest.mark.parametrize(
    ("settings", "last_bits", "events"),
    [
        ({}, 7, RX_IRQ),
        ({}, 0, TIMER_IRQ),
        ({0x14: 0x80}, 7, TIMER_IRQ),
        ({0x15: 0}, 7, TIMER_IRQ),
        ({0x2A: 0}, 0, 0),
    ],
)
def test_a_tag_needs_a_short_frame_the_antenna_and_full_modulation(settings, last_bits, events):
    chip = reader(READY | settings)
    exchange(chip, "52", last_bits)
    assert chip.read(0x04) & (RX_IRQ | TIMER_IRQ) == events
