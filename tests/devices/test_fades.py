"""`devices set` and a program send a fade only to a driver that declares it."""

import json

import pytest

from kube32.console.errors import UserError
from kube32.operations.device_actions import send_action, usage_of
from kube32.python import program
from tests.devices.rig import Board, Driver, remote_for
from tests.unit.python.rig import Pod, http_server

NOTE = "note: the driver of lamp cannot fade, so it"


@pytest.mark.parametrize("words", ["50% over 2s", "on over 2s for 1m", "toggle over 2s"])
async def test_the_command_line_fades_a_light(words, monkeypatch, capsys):
    remote = remote_for(Driver("light"), monkeypatch)
    report = await send_action(remote, "lamp", words.split())
    assert report["fade_end_at"] - report["uptime_ms"] == pytest.approx(2050, abs=50)
    assert capsys.readouterr().err == ""
    assert usage_of((await remote.description())["actions"])[-2:] == ["0% to 100% over DURATION", "toggle"]


@pytest.mark.parametrize("kind", ["switch", "c-light", "python-light"])
async def test_any_other_output_gets_the_plain_command_and_a_note(kind, monkeypatch, capfd):
    device = Board(kind)
    await send_action(remote_for(device, monkeypatch), "lamp", ["on", "over", "1m"])
    assert device.is_on and NOTE in capfd.readouterr().err


async def test_a_faulty_fade_to_off_still_turns_off(monkeypatch):
    remote = remote_for(device := Driver("light", initial="on"), monkeypatch)
    with pytest.raises(UserError, match=r'over "soon": .*only "off" was sent'):
        await send_action(remote, "lamp", ["off", "over", "soon"])
    assert not device.is_on


@pytest.mark.tier("slow")
@pytest.mark.parametrize("kind", ["light", "c-light"])
def test_a_program_fades_a_light(kind, tmp_path):
    def respond(call):
        method, url, _, body = call
        device.request(f"{method} {url.removeprefix('http://lamp')}", body.encode())
        return device.status, device.reply

    source = (
        "from kube32 import Device\nfor n in (20, 50):\n    Device('lamp').set(on=True, brightness_pct=n%s)"
    )
    device, calls, fades = Board(kind), [], kind == "light"
    (file := tmp_path / "main.py").write_text(source % ", over_s=60")
    pod = Pod("", answer=http_server(calls, respond))
    pod.files["/python/code"] = program.read(file).packed().encode()
    assert [NOTE in line for line in pod.run(100).log[1:]] == [True] * (not fades)
    assert ["over_s" in json.loads(call[3]) for call in calls if call[0] == "POST"] == [fades] * 2
    assert device.request("GET /")["readings"]["brightness_pct"] == 50
    file.write_text(source % "")
    assert "kube32/_fades.py" not in program.read(file).library
