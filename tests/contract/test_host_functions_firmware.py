"""Host functions give a pod the same on the firmware's interpreter as in the simulator, and leave the same state."""

from pathlib import Path
from urllib.parse import unquote

import pytest
import wasmtime

from kube32.contract import ABI, LIMITS, text
from kube32.formats.k32s import decode
from kube32.wasm import Engine
from tests.contract.firmware import script, word
from tests.contract.host_functions import both
from tests.contract.host_functions import engine as engine
from tests.contract.prober import Call, Room, Text0, prober, results
from tests.contract.simulated import Simulated

FLAGS = ABI.file_flags
READ, WRITE, BOTH = (FLAGS[f"K32_FS_O_{name}"] for name in ("RDONLY", "WRONLY", "RDWR"))
CREATE, EXCLUSIVE, CUT, APPEND = (FLAGS[f"K32_FS_O_{name}"] for name in ("CREAT", "EXCL", "TRUNC", "APPEND"))
JSON = (200, "application/json")


def told(engine: Engine, place: Path, calls: list[Call], *before: str, grants: str = "all") -> list[int]:
    """What calls in one tick gave, on both sides, after which the pod's state is the same."""
    module, state = place / "pod.wasm", place / "state.k32s"
    module.write_bytes(prober(calls))
    lines = [f"module {word(module)} pod grants={grants}", *before, "tick", "said", f"capture {word(state)}"]
    answers = both(engine, place, lines)
    assert answers[-1].startswith("ok "), answers[-1]
    return results(decode(state.read_bytes(), limits=LIMITS), len(calls))


FILES: list[tuple[Call, int]] = [
    (("k32_fs_open", "notes.txt", READ), -2),
    (("k32_fs_open", "notes.txt", BOTH | CREATE), 0),
    (("k32_fs_write", 0, "twelve bytes"), 12),
    (("k32_fs_read", 0, Room(8)), 0),
    (("k32_fs_seek", 0, 7, 0), 7),
    (("k32_fs_read", 0, Room(8)), 5),
    (("k32_fs_seek", 0, -1, 0), -22),
    (("k32_fs_seek", 0, 0, 3), -22),
    (("k32_fs_seek", 0, 3, 2), 15),
    (("k32_fs_write", 0, "end"), 3),
    (("k32_fs_size", 0), 18),
    (("k32_fs_open", "notes.txt", WRITE | APPEND), 1),
    (("k32_fs_write", 1, "!"), 1),
    (("k32_fs_read", 1, Room(4)), -9),
    (("k32_fs_open", "notes.txt", READ), 2),
    (("k32_fs_write", 2, "x"), -9),
    (("k32_fs_read", 2, Room(5000)), 19),
    (("k32_fs_open", "notes.txt", READ), 3),
    (("k32_fs_open", "notes.txt", READ), -24),
    (("k32_fs_open", "notes.txt", 3), -22),
    (("k32_fs_open", "notes.txt", 0x1000), -22),
    (("k32_fs_remove", "notes.txt"), -22),
    *((("k32_fs_close", n), 0) for n in range(1, 4)),
    (("k32_fs_close", 3), -9),
    (("k32_fs_open", "notes.txt", WRITE | CREATE | EXCLUSIVE), -17),
    (("k32_fs_open", "notes.txt", READ | CUT), -22),
    (("k32_fs_open", "notes.txt", BOTH | CUT), 1),
    (("k32_fs_size", 1), 0),
    (("k32_fs_close", 1), 0),
    (("k32_fs_close", 0), 0),
    (("k32_fs_open", "shelf", READ), -21),
    (("k32_fs_open", "shelf", WRITE | CREATE), -21),
    (("k32_fs_open", "shelf", READ | CREATE | EXCLUSIVE), -17),
    (("k32_fs_open", "none/book", WRITE | CREATE), -2),
    (("k32_fs_open", "notes.txt/book", WRITE | CREATE), -2),
    (("k32_fs_open", "shelf/book", WRITE | CREATE), 0),
    (("k32_fs_close", 0), 0),
    (("k32_fs_open", "/data/shelf/../notes.txt", READ), 0),
    (("k32_fs_close", 0), 0),
    (("k32_fs_open", "/data/../data/notes.txt", READ), -2),
    (("k32_fs_open", "/elsewhere", READ), -2),
    *((("k32_fs_open", path, READ), -22) for path in ("", ".", "a//b", "a/", "../a", "a b", "a\0", "ä")),
    (("k32_fs_open", "x" * 96, READ), -2),
    (("k32_fs_open", "x" * 97, READ), -36),
    (("k32_fs_list", "", Room(64)), 17),
    (("k32_fs_list", "", Room(12)), 10),
    (("k32_fs_list", "shelf", Room(64)), 5),
    (("k32_fs_list", "notes.txt", Room(64)), -2),
    (("k32_fs_list", "none", Room(64)), -2),
    (("k32_fs_remove", "shelf"), -22),
    (("k32_fs_remove", "shelf/book"), 0),
    (("k32_fs_remove", "shelf"), 0),
    (("k32_fs_remove", "shelf"), -2),
    (("k32_fs_remove", "/data"), -22),
]
FILE, DIRECTORY = ABI.constants["K32_FS_FILE"], ABI.constants["K32_FS_DIRECTORY"]
SPARE = 512  # an address below the results
DIRECTORIES: list[tuple[Call, int]] = [
    (("k32_need", "directories"), 0),
    (("k32_fs_mkdir", "logs"), 0),
    (("k32_fs_mkdir", "logs"), -17),
    (("k32_fs_mkdir", ""), -17),
    (("k32_fs_mkdir", "none/logs"), -2),
    (("k32_fs_mkdir", "../logs"), -2),
    (("k32_fs_mkdir", "logs/März 1"), 0),
    (("k32_fs_open", "logs/a", BOTH | CREATE), 0),
    (("k32_fs_write", 0, "first"), 5),
    (("k32_fs_open", "b", BOTH | CREATE), 1),
    (("k32_fs_stat", "logs/a", SPARE), FILE),
    (("k32_fs_stat", "logs", SPARE), DIRECTORY),
    (("k32_fs_stat", "logs/a/b", SPARE), -2),
    (("k32_fs_stat", "x" * 97, SPARE), -36),
    (("k32_fs_list_after", "logs", "", Room(64)), 11),
    (("k32_fs_list_after", "logs", "", Room(10)), 9),
    (("k32_fs_list_after", "logs", "", Room(8)), -7),
    (("k32_fs_list_after", "logs", "März 1/", Room(64)), 2),
    (("k32_fs_list_after", "logs", "a", Room(64)), 0),
    (("k32_fs_list_after", "b", "", Room(64)), -2),
    (("k32_fs_rename", "none", "b"), -2),
    (("k32_fs_rename", "b", "none/b"), -2),
    (("k32_fs_rename", "b", "logs"), -21),
    (("k32_fs_rename", "logs", "b"), -20),
    (("k32_fs_rename", "logs", "logs/inner"), -22),
    (("k32_fs_rename", "shelf", "logs"), -39),
    (("k32_fs_rename", "b", "/elsewhere/b"), -2),
    (("k32_fs_rename", "", "b"), -22),
    (("k32_fs_rename", "b", "./b"), 0),
    (("k32_fs_rename", "logs", "shelf"), 0),
    (("k32_fs_write", 0, "!"), 1),
    (("k32_fs_rename", "shelf/a", "b"), 0),
    (("k32_fs_size", 0), 6),
    (("k32_fs_size", 1), -2),
    (("k32_fs_write", 1, "lost"), -2),
    (("k32_fs_remove", "b"), -22),
    (("k32_fs_unlink", "shelf"), -39),
    (("k32_fs_unlink", "b"), 0),
    (("k32_fs_unlink", "b"), -2),
    (("k32_fs_read", 0, Room(4)), -2),
    (("k32_fs_seek", 0, 0, 0), -2),
    *((("k32_fs_close", n), 0) for n in range(2)),
    (("k32_fs_unlink", "shelf/März 1"), 0),
    (("k32_fs_unlink", ""), -22),
    (("k32_fs_space", "/elsewhere", SPARE), -2),
]
EVENTS: list[tuple[Call, int]] = [
    (("k32_event_emit", "news", b"\0payload"), 8),
    (("k32_event_emit", "news", bytes(200)), 200),
    (("k32_event_emit", "news", bytes(201)), -22),
    (("k32_publish", "news", bytes(16_384)), 16_384),
    (("k32_publish", "news", bytes(16_385)), -22),
    (("k32_publish", "n" * 64, ""), 0),
    (("k32_publish", "n" * 65, ""), -22),
    (("k32_publish", "", "x"), -22),
    (("k32_publish", b"\xff", "x"), -22),
    (("kube32_channel_open", Text0("news"), 0), 1),
    (("kube32_channel_open", Text0("news"), 7), 2),
    (("kube32_channel_open", Text0("other"), 0), 3),
    (("kube32_channel_open", Text0(""), 0), -22),
    (("kube32_channel_open", Text0("c" * 65), 0), -22),
    (("kube32_channel_recv", 1, Room(9), 0), -11),
    (("kube32_channel_send", 1, "a message"), 9),
    (("kube32_channel_send", 1, ""), 0),
    (("kube32_channel_send", 1, bytes(16_385)), -11),
    (("kube32_channel_send", 9, "x"), -9),
    (("kube32_channel_recv", 2, Room(4), 0), 4),
    (("kube32_channel_recv", 1, Room(4), 50), 0),
    (("kube32_channel_recv", 3, Room(4), 0), -11),
    (("kube32_channel_recv", 9, Room(4), 5000), -9),
    (("kube32_channel_close", 1), 0),
    (("kube32_channel_close", 1), -9),
    (("kube32_channel_open", Text0("again"), 0), 1),
    *((("kube32_channel_send", 3, "x"), 1) for _ in range(16)),
    (("kube32_channel_send", 3, "x"), -11),
    *((("kube32_channel_open", Text0("many"), 0), n) for n in range(4, 17)),
    (("kube32_channel_open", Text0("many"), 0), -12),
]
NODE: list[tuple[Call, int]] = [
    (("k32_time_ms",), 1234),
    (("esp32_get_time_us",), 1_234_000),
    (("k32_unix_time_ms",), 0),
    (("k32_env_get", "colour", Room(9)), 3),
    (("k32_env_get", "colour", Room(3)), 3),
    (("k32_env_get", "colour", Room(2)), 3),
    (("k32_env_get", "none", Room(9)), -1),
    (("k32_env_get", "", Room(9)), -14),
    (("k32_env_get", "n" * 65, Room(9)), -14),
    (("k32_mem_stats", 64, 68), 0),
    (("k32_need", ""), 0),
    (("k32_need", "ipc, chip-temp"), 0),
    (("k32_need", "ipc led"), -19),
    (("k32_need", "ipc wings"), -22),
    (("k32_need", "tft-display,keyboard"), -19),
    (("k32_need", "DISPLAY AUDIO SD_CARD gpio-2 i2c-bus-0"), -19),
    (("k32_need", "CHANNEL_IPC,IPC,CHIP_TEMP"), 0),
    (("k32_need", "tft"), -22),
    (("k32_need", " " * 257), -22),
    (("esp32_chip_temp_read", 72), 0),
    (("k32_led_set", 0, 0xFFFFFF), -19),
    (("k32_blob_open", "model"), -19),
    (("k32_blob_size", 0), -9),
    (("k32_http_status",), 0),
    (("k32_resp_write", "outside of a request"), -22),
]
CALLS = [
    ("GET", "http://web/", "", "", -110),
    ("GET", "https://web.default.svc.cluster.local:8443/a?b#c", "X: 1\r\n", "body", -110),
    ("G-T", "http://web/", "", "", -22),
    ("GET", "ftp://web/", "", "", -22),
    ("GET", "http:///", "", "", -22),
    ("GET", "http://web:0/", "", "", -22),
    ("GET", "http://web:65536/", "", "", -22),
    ("GET", "http://web:80x/", "", "", -22),
    ("GET", "http://web/ /", "", "", -22),
    ("GET", "http://[::1]/", "", "", -22),
    ("", "http://web/", "", "", -14),
    ("G" * 17, "http://web/", "", "", -14),
    ("GET", "http://web/" + "a" * 502, "", "", -14),
    ("GET", "http://web/", "X" * 2049, "", -14),
    ("GET", "http://web/", "", "b" * 16_385, -14),
]


def test_files_are_those_of_linux_below_the_claim(engine: Engine, tmp_path: Path) -> None:
    assert told(engine, tmp_path, [c for c, _ in FILES], "put shelf/ %") == [gives for _, gives in FILES]


def test_directories_and_renames(engine: Engine, tmp_path: Path) -> None:
    calls, expected = zip(*DIRECTORIES, strict=True)
    assert told(engine, tmp_path, list(calls), "put shelf/ %") == list(expected)


def test_events_and_channels(engine: Engine, tmp_path: Path) -> None:
    assert told(engine, tmp_path, [call for call, _ in EVENTS]) == [gives for _, gives in EVENTS]


def test_what_a_pod_learns_of_itself_and_its_node(engine: Engine, tmp_path: Path) -> None:
    module, state = tmp_path / "pod.wasm", tmp_path / "state.k32s"
    module.write_bytes(prober([call for call, _ in NODE]))
    (tmp_path / "claim").mkdir()
    lines = [
        f"module {word(module)} pod grants=all memory=65536",
        "time 1234",
        "tick",
        f"capture {word(state)}",
    ]
    ours = Simulated(engine, tmp_path / "claim", env={"colour": "red"}).play(lines)
    theirs = script([lines[0], "env colour red", *lines[1:]], tmp_path)
    assert [theirs[0], *theirs[2:]] == ours
    found = decode(state.read_bytes(), limits=LIMITS)
    assert results(found, len(NODE)) == [gives for _, gives in NODE]
    assert bytes(found.memory[64:76]) == b"\0\0\1\0" * 2 + (40_000).to_bytes(4, "little")


def test_what_can_be_asked_of_a_service(engine: Engine, tmp_path: Path) -> None:
    """Each call that is in order waits, and its time is over."""
    calls: list[Call] = [
        ("k32_http_call", method, url, headers, body, Room(4), 64, 5)
        for method, url, headers, body, _ in CALLS
    ]
    module, state = tmp_path / "pod.wasm", tmp_path / "state.k32s"
    module.write_bytes(prober(calls))
    asked = [f"{method} {url}" for method, url, *_, gives in CALLS if gives == -110]
    lines = [f"module {word(module)} pod grants=call", "tick"]
    theirs = script([*lines, *["late"] * len(asked), f"capture {word(state)}"], tmp_path)
    assert [answer.split(" ")[2:5] for answer in theirs[1 : 1 + len(asked)]] == [
        ["5", "GET", word(asked[0][4:])],
        ["5", "GET", word(asked[1][4:].removesuffix("#c"))],
    ]
    assert results(decode(state.read_bytes(), limits=LIMITS), len(calls)) == [call[-1] for call in CALLS]
    (tmp_path / "claim").mkdir()
    ours = Simulated(engine, tmp_path / "claim")
    ours.play([*lines, "time 10", f"capture {word(tmp_path / 'ours.k32s')}"])
    assert (tmp_path / "ours.k32s").read_bytes() == state.read_bytes()


def test_a_refused_call_has_no_status(engine: Engine, tmp_path: Path) -> None:
    """Not that of the call before it."""
    calls: list[Call] = []
    for url in ("http://web/", "ftp://web/", "http://web/"):
        calls += [("k32_http_call", "GET", url, "", "", Room(4), 64, 5), ("k32_http_status",)]
    module, state, ours = tmp_path / "pod.wasm", tmp_path / "state.k32s", tmp_path / "ours.k32s"
    module.write_bytes(prober(calls))
    (tmp_path / "claim").mkdir()
    lines = [f"module {word(module)} pod grants=call", "tick"]
    script([*lines, *["answer 204 x"] * 2, f"capture {word(state)}"], tmp_path)
    assert results(decode(state.read_bytes(), limits=LIMITS), len(calls)) == [204, 204, -22, 0, 204, 204]
    Simulated(engine, tmp_path / "claim", answer=(204, b"x")).play([*lines, f"capture {word(ours)}"])
    assert ours.read_bytes() == state.read_bytes()


@pytest.mark.parametrize(
    ("room", "why"), [(4096, "without k32_resp_begin"), (0, "k32_alloc returned no buffer")]
)
def test_a_request_without_a_response_is_logged(room: int, why: str, engine: Engine, tmp_path: Path) -> None:
    module = tmp_path / "pod.wasm"
    wat = f"""(module (memory 1 1) (func (export "k32_alloc") (param i32) (result i32) (i32.const {room}))
      (func (export "k32_handle") (param i32 i32) (result i32) (i32.const 0)))"""
    module.write_bytes(wasmtime.wat2wasm(wat))
    said = both(engine, tmp_path, [f"module {word(module)} pod", "request GET /x? %", "said"])[-1]
    assert "no response to GET /x?" in unquote(said) and why in unquote(said)


def test_without_a_grant_every_such_call_is_refused_and_the_log_says_so_once(
    engine: Engine, tmp_path: Path
) -> None:
    needs = [f for f in ABI.functions.values() if f.grant and "channel" not in f.name.removesuffix("_open")]
    calls: list[Call] = [(f.name, *[0] * len(f.signature[0])) for f in needs]
    assert told(engine, tmp_path, [*calls, *calls], grants="") == [-1] * 2 * len(calls)


def test_a_function_that_the_node_lacks_traps_each_time_and_is_named(engine: Engine, tmp_path: Path) -> None:
    kernels = [f for f in ABI.functions.values() if f.group == "kernel"]
    assert kernels
    lines, expected = [], []
    for function in kernels:
        module = tmp_path / f"{function.name}.wasm"
        module.write_bytes(prober([(function.name, *[0] * len(function.signature[0]))]))
        lines += [f"module {word(module)} pod grants=all", "tick", "tick"]
        expected += ["ok", *["trap " + text.traps.not_offered(function=f"env.{function.name}")] * 2]
    assert both(engine, tmp_path, lines) == expected


@pytest.mark.parametrize(
    ("calls", "response"),
    [
        ([], ABI.answers["no_response"]),
        ([("k32_resp_write", "early")], ABI.answers["no_response"]),
        ([("k32_resp_begin", 0, "")], (200, b"")),
        (
            [("k32_resp_begin", 404, "text/plain"), ("k32_resp_begin", 200, "x"), ("k32_resp_write", "no")],
            (404, b"no"),
        ),
        ([("k32_resp_begin", -5, "t" * 128), ("k32_resp_write", "a"), ("k32_resp_write", "b")], (200, b"ab")),
        ([("k32_resp_begin", 200, b"\xff"), ("k32_resp_end",), ("k32_resp_write", "late")], (200, b"")),
        (
            [
                ("k32_resp_asset", "index.html", 0),
                ("k32_resp_asset", "a", 99),
                ("k32_resp_asset", "a" * 97, 0),
            ],
            None,
        ),
        (
            [
                ("k32_resp_header", "Set-Cookie", "a=1"),
                ("k32_resp_header", "set-cookie", ""),
                ("k32_resp_header", "Set-Cookie", "a=2"),
                ("k32_resp_header", "Set-Cookie", "b=3"),
                ("k32_resp_header", "bad:name", "x"),
                ("k32_resp_header", "bad-value", "x\n"),
                ("k32_resp_header", "", "x"),
                ("k32_resp_header", "n" * 64, "v" * 256),
                ("k32_resp_header", "n" * 65, "v"),
                ("k32_resp_header", "n", "v" * 257),
                *(("k32_resp_header", f"X-{n}", "kept") for n in range(8)),
                ("k32_resp_begin", 201, "text/plain"),
                ("k32_resp_header", "Set-Cookie", ""),
                ("k32_resp_header", "X-Late", "still in time"),
                ("k32_resp_write", ""),
                ("k32_resp_header", "X-Later", "too"),
                ("k32_resp_write", "body"),
                ("k32_resp_header", "X-Too-Late", "x"),
            ],
            (201, b"body"),
        ),
    ],
)
def test_a_response_is_the_same(
    calls: list[Call], response: tuple[int, bytes] | None, engine: Engine, tmp_path: Path
) -> None:
    module = tmp_path / "pod.wasm"
    module.write_bytes(prober(calls, "k32_handle"))
    lines = [f"module {word(module)} pod", "request GET / %", f"capture {word(tmp_path / 'state')}"]
    status, body = response or ABI.answers["no_response"]
    assert both(engine, tmp_path, lines)[1].startswith(f"response {status} {word(body)} ")
