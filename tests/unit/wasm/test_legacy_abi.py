"""Modules built for the first release's pod ABI are recognized, and its host functions behave as released."""

import pytest
import wasmtime

from kube32.contract import LIMITS
from kube32.formats.wasm_module import ModuleRefused, parse_module
from kube32.formats.wasm_module.legacy_abi import IMPORTS
from kube32.wasm import HttpCall, Mount, PodExit
from kube32.wasm.abi import CallState, host_functions

MEMORY = '(memory (export "memory") 1)'
SLEEP = '(import "env" "k32_sleep_ms" (func $sleep (param i32)))'
EXIT = '(import "env" "k32_exit" (func $exit (param i32)))'
CURRENT = '(import "env" "k32_resp_end" (func))'


def parsed(imports, exports):
    return parse_module(wasmtime.wat2wasm(f"(module {imports} {MEMORY} {exports})"), LIMITS)


@pytest.mark.parametrize(
    ("imports", "exports", "legacy"),
    [
        ("", '(func (export "k32_tick"))', True),
        (SLEEP, '(func (export "_start"))', True),
        (EXIT, '(func (export "_start"))', False),
        (SLEEP + CURRENT, '(func (export "_start"))', False),
        (SLEEP, '(func (export "k32_tick") (param i32))', False),
    ],
)
def test_signatures_select_the_abi(imports, exports, legacy):
    assert parsed(imports, exports).legacy is legacy


def test_a_mix_of_both_abis_is_refused():
    with pytest.raises(ModuleRefused, match="k32_handle"):
        parsed(CURRENT, '(func (export "k32_handle"))')


def test_only_an_entry_point_can_exit_and_results_of_other_exports_are_ignored(lab):
    def start(*exports):
        named = " ".join(f'(export "{name}")' for name in exports)
        body = "(result i32) (call $sleep (i32.const 1)) (call $exit (i32.const 3)) i32.const 1"
        return lab.start(f"(module {SLEEP} {EXIT} {MEMORY} (func {named} {body}))")

    ticking = start("k32_init", "k32_tick")
    ticking.begin()
    assert ticking.tick() is None
    with pytest.raises(PodExit, match="exit code 3"):
        start("main").run()


class Pod:
    """Calls host functions as a module would. A bytes argument becomes pointer and length; `out` is the last one."""

    def __init__(self, lab, request=None, **changes):
        self.memory = memoryview(bytearray(4096))
        services = lab.services(grants=frozenset(), **changes)
        self.functions = host_functions(services, CallState(request), self, LIMITS, instance_id=7, sleep=None)

    def part(self, pointer, length):
        return self.memory[pointer : pointer + length] if pointer + length <= len(self.memory) else None

    def __call__(self, name, *arguments):
        words = []
        for index, argument in enumerate(arguments):
            if isinstance(argument, bytes):
                self.out = self.part(1024 * index, len(argument))
                self.out[:] = argument
                words += [1024 * index, len(argument)]
            else:
                words.append(argument & 0xFFFFFFFF)
        return self.functions[name](*words)


def test_every_function_exists_and_survives_bad_pointers(lab):
    pod = Pod(lab)
    assert pod.functions.keys() == IMPORTS.keys()
    for name, signature in IMPORTS.items():
        if signature.params and signature.results:
            assert pod(name, *[-1] * len(signature.params)) in (-9, -14), name


def test_requests_are_copied_out_and_headers_replace_each_other(lab):
    request = HttpCall("POST", "/path?q", [("A", "1"), ("a", "2")], b"body")
    pod = Pod(lab, request, env={"E": ""})
    assert (pod("k32_req_path", b"..."), pod.out) == (5, b"/pa")
    assert (pod("k32_req_header", b"a", b"....."), pod.out) == (4, b"1, 2.")
    assert (pod("k32_req_body_read", 2, b"..."), pod.out) == (2, b"dy.")
    assert (pod("k32_env", b"E", b""), pod("k32_env", b"F", b"")) == (0, -2)
    headers = [(b"X", b"1"), (b"x", b"2"), (b"Content-Length", b"1"), (b"Y", b"a\r\nb")]
    assert [pod("k32_resp_header", *header) for header in headers] == [0, 0, -22, -22]
    assert request.response_headers == [("x", "2")]
    assert Pod(lab)("k32_resp_write", b"outside a request") == -2


def test_a_channel_copies_a_message_to_every_other_pod(lab):
    sender, *receivers = pods = [Pod(lab) for _ in range(3)]
    assert [pod("kube32_channel_open", b"news") for pod in pods * 2] == [1] * 6
    assert sender("kube32_channel_send", 1, b"hello") == 2
    assert sender("kube32_channel_recv", 1, bytes(5)) == 0
    for pod in receivers:
        assert pod("kube32_channel_recv", 1, bytes(2)) == 5
        assert (pod("kube32_channel_recv", 1, bytes(5)), pod.out) == (5, b"hello")
        assert pod("kube32_channel_recv", 1, bytes(5)) == 0
    assert receivers[0]("kube32_channel_close", 1) == 0
    assert [sender("kube32_channel_send", 1, b"x") for _ in range(65)] == [1] * 64 + [-12]


def test_files_have_the_released_flags_descriptors_and_errors(lab, tmp_path):
    read, write, create, append = 1, 2, 4, 16
    (tmp_path / "dir").mkdir()
    pod = Pod(lab, mounts=[Mount("/data", tmp_path, read_only=False)])
    assert [pod("k32_fs_open", b"/data/a", flags) for flags in (0, read | create, 33, read)] == [-22] * 3 + [
        -2
    ]
    for flags in (write | create, write | append):
        assert pod("k32_fs_open", b"/data/a", flags) == 1
        assert (pod("k32_fs_write", 1, b"ab"), pod("k32_fs_close", 1)) == (2, 0)
    assert (pod("k32_fs_open", b"/data/dir", read), pod("k32_fs_remove", b"/data/dir")) == (-22, -22)
    assert [pod("k32_fs_open", b"/data/a", read) for _ in range(65)] == [*range(1, 65), -12]
    assert (pod("k32_fs_seek", 1, -3, 2), pod("k32_fs_read", 1, b"...."), pod.out) == (1, 3, b"bab.")
    assert [pod("k32_fs_close", fd) for fd in range(65)] == [-9] + [0] * 64
    assert pod("k32_fs_remove", b"/data/a") == 0


def test_events_have_the_released_limits(lab):
    pod = Pod(lab, publish=lambda topic, payload: 1)
    pod.memory = memoryview(bytearray(70_000))
    sizes = [(128, 65536), (129, 1), (1, 65537)]
    assert [pod("k32_publish", b"t" * topic, bytes(payload)) for topic, payload in sizes] == [1, -22, -22]
