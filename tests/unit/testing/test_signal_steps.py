"""The steps of test.yaml for SPI, strips and timed edges."""

import pytest

from kube32.console.errors import UserError
from kube32.operations.board import actions
from kube32.testing import plan


def action_of(folder, step):
    (folder / "test.yaml").write_text(f"steps:\n  - {step}\n")
    return plan.read(folder / "test.yaml").steps[0].action


async def sent_by(action):
    class Board:
        async def request(self, _method, *path, body):
            self.sent = f"{'/'.join(path)} {body.decode()}"

    await action.input.apply(board := Board())
    return board.sent


@pytest.mark.parametrize(
    ("step", "sent", "seconds"),
    [
        ('spi: {cs: 5, replies: {"": 0c 80, d0: "60"}}', "spi-peers/5 :0c80\nd0:60", None),
        ("signal: {pin: 4, durations: [300, 700], repeat: 2}", "signals/4 low 2 - 300 700", 0.002),
        ("signal: {pin: 4, durations: [580], level: high, trigger: 5}", "signals/4 high 1 5 580", None),
        ("encoder: {pins: [4, 5], steps: -250, every: 4ms}", "encoders/4 5 -250 4000", 1),
    ],
)
async def test_steps(tmp_path, step, sent, seconds):
    action = action_of(tmp_path, step)
    assert await sent_by(action) == sent
    assert action.suits_setup if seconds is None else action.seconds == seconds


@pytest.mark.parametrize(("address", "frame"), [("4", "04fb45ba"), ("0x1234", "341245ba")])
async def test_an_nec_frame(tmp_path, address, frame):
    sent = await sent_by(action_of(tmp_path, f"signal: {{pin: 4, nec: [{address}, 0x45]}}"))
    durations = list(map(int, sent.split()[4:]))
    assert (durations[:2], len(durations), sum(durations)) == ([9000, 4500], 68, 108_000)
    bits = sum((space > 1000) << index for index, space in enumerate(durations[3:66:2]))
    assert bits.to_bytes(4, "little").hex() == frame


@pytest.mark.parametrize(
    ("step", "cause"),
    [
        ("spi: {cs: 5}", "spi needs cs and replies"),
        ("signal: {pin: 4}", "either durations or nec"),
        ("signal: {pin: 4, durations: [5ms]}", "each duration in microseconds must be a whole number"),
        ("signal: {pin: 4, durations: [5], repeat: 2}", "must end with a pause"),
        (f"signal: {{pin: 4, durations: {[1000] * 500}}}", "use two steps"),
        ("signal: {pin: 4, nec: [1, 256]}", "nec must be an address"),
        ("encoder: {pins: [4, 4], steps: 1}", "two different GPIO numbers"),
        ("wait: {strip: 4=red}", "the colors of the first pixels"),
        ("wait: {spi: 2c}", "bytes sent with that clock pin"),
    ],
    ids=lambda value: value[:40],
)
def test_invalid_steps(tmp_path, step, cause):
    with pytest.raises(UserError, match=rf"test\.yaml:2: .*{cause}"):
        action_of(tmp_path, step)


@pytest.mark.parametrize(
    ("kind", "met", "unmet"),
    [
        ("strip", "4=#FF0000 00000010", "4=ff0000 000000"),
        ("strip", "4=ff0000", "5=ff0000"),
        ("spi", "1=2c f8", "1=cf"),
    ],
)
async def test_conditions(kind, met, unmet):
    strips = {"4": {"pixelBytes": 4, "colors": "ff00000000000010"}}
    state = {"simulated": True, "strips": strips, "spi": {"1": {"sent": "2a2cf800"}}}
    assert await actions.holds(None, state, kind, met)
    assert not await actions.holds(None, state, kind, unmet)
