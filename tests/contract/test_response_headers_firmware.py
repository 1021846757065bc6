"""Headers that frame a body or a connection: a pod may set them, and it is the node that leaves them out."""

from pathlib import Path

from kube32.contract import LIMITS
from kube32.net.headers import FRAMING
from kube32.wasm import Engine
from tests.contract.firmware import script, word
from tests.contract.prober import Call, prober
from tests.contract.simulated import Simulated


def test_the_interpreter_hands_on_the_headers_that_the_simulator_hands_on(tmp_path: Path) -> None:
    names = ("x-fine", *sorted(FRAMING))
    calls: list[Call] = [
        ("k32_resp_begin", 200, "text/plain"),
        *(("k32_resp_header", name, "v") for name in names),
    ]
    (tmp_path / "pod.wasm").write_bytes(prober(calls, "k32_handle"))
    lines = [f"module {word(tmp_path / 'pod.wasm')} pod", "request GET / %"]
    engine = Engine(LIMITS)
    answers = script(lines, tmp_path)
    assert answers == Simulated(engine, tmp_path).play(lines)
    assert all(f" {name}=v" in answers[1] for name in names)
    engine.close()
