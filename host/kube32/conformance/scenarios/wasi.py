"""WASI preview 1: standard streams, arguments, clocks, polling and randomness."""

import struct

from kube32.conformance import agent, containers, pods
from kube32.conformance.agent import MEMORY, Iovecs, Out, Pointer
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session

# Numbers from the WASI specification, deliberately not from the contract.
_BADF, _FAULT, _INVAL, _NOSYS, _NOTDIR, _NOTSOCK, _SPIPE = 8, 21, 28, 52, 54, 57, 70
_CLOCK, _READ, _WRITE = range(3)
_MS = 1_000_000
_WORD, _LONG = Out(4, False), Out(8, False)


def _word(number: int) -> bytes:
    return struct.pack("<I", number)


@scenario(on_node=True, pods=1)
async def streams(s: Session) -> None:
    pod, text = await agent.start(s, "agent"), Iovecs([b"lost\n"])
    status = struct.Struct("<B7xQ8x")
    await pod.expect(
        "streams",
        (("fd_write", 1, Iovecs([b"hel"]), _WORD), 0, _word(3)),
        (("fd_write", 2, Iovecs([b"warn"]), _WORD), 0, _word(4)),
        (("fd_write", 1, Iovecs([b"lo\r\n\n\xc3", b"\xa9\nlast"]), _WORD), 0, _word(12)),
        (("fd_write", 0, text, _WORD), _BADF, b""),
        (("fd_write", 3, text, _WORD), _BADF, b""),
        (("fd_write", 1, text, MEMORY - 3), _FAULT),
        (("fd_write", 1, MEMORY - 7, 1, _WORD), _FAULT, b""),
        (("fd_write", 1, Pointer(struct.pack("<4I", 32, 7, MEMORY - 1, 2)), 2, _WORD), _FAULT, b""),
        (("fd_write", 1, 0, 1025, _WORD), _INVAL, b""),
        (("fd_read", 0, text, _WORD), 0, _word(0)),
        (("fd_read", 1, text, _WORD), _BADF, b""),
        (("fd_fdstat_get", 0, Out(24, False)), 0, status.pack(2, 0x8200002)),
        (("fd_fdstat_get", 2, Out(24, False)), 0, status.pack(2, 0x8200040)),
        (("fd_fdstat_get", 3, Out(24, False)), _BADF, b""),
        (("fd_fdstat_get", 1, MEMORY - 23), _FAULT),
        (("fd_filestat_get", 1, Out(64, False)), 0, struct.pack("<16xB47x", 2)),
        (("fd_close", 2), 0),
        (("fd_close", 3), _BADF),
        (("fd_prestat_get", 3, _LONG), _BADF),
        (("fd_seek", 2, 0, 0, _LONG), _SPIPE),
        (("fd_seek", 3, 0, 0, _LONG), _BADF),
        (("path_symlink", "a", 1, "b"), _NOTDIR),
        (("path_symlink", "a", 3, "b"), _BADF),
        (("sock_accept", 0, 0, _WORD), _NOTSOCK),
        (("proc_raise", 9), _NOSYS),
        (("sched_yield",), 0),
    )
    s.expect(
        "log", await containers.logged(s, "agent", "warn"), ["started", "hello", "", "é", "last", "warn"]
    )
    line = "xx" + "€" * 400
    await pod.expect("long line", (("fd_write", 1, Iovecs([f"{line}\n".encode()]), _WORD), 0, _word(1203)))
    s.expect("a long line", (await containers.log(s, "agent"))[-2:], [line[:342], line[342:]])


@scenario(on_node=True, pods=1)
async def arguments(s: Session) -> None:
    """The first argument is the command, or else the container's name."""
    for name, command, expected in (
        ("named", [], b"main\0\0red\0$(COLOR)\0"),
        ("commanded", ["run", "-v"], b"run\0-v\0\0red\0$(COLOR)\0"),
    ):
        container = {
            **agent.environment(COLOR="red"),
            "command": command,
            "args": ["", "$(COLOR)", "$$(COLOR)"],
        }
        pod = await agent.start(s, name, container, enableServiceLinks=False)
        count = expected.count(0)
        await pod.expect(
            f"sizes of {name}",
            (("args_sizes_get", _WORD, _WORD), 0, _word(count), _word(len(expected))),
            (("args_sizes_get", MEMORY - 3, _WORD), _FAULT, b""),
            (("args_sizes_get", _WORD, MEMORY - 3), _FAULT, b""),
            (("args_get", MEMORY - 4 * count + 1, Out(64, False)), _FAULT, b""),
            (("args_get", Out(64, False), MEMORY - len(expected) + 1), _FAULT, b""),
        )
        (_, (table, block)), (_, sizes), (_, (_, variables)) = await pod.run(
            ("args_get", Out(64, False), Out(64, False)),
            ("environ_sizes_get", _WORD, _WORD),
            ("environ_get", Out(128, False), Out(1024, False)),
        )
        start, *others = struct.unpack(f"<{count}I", table)
        ends = [at + 1 for at, byte in enumerate(expected[:-1]) if byte == 0]
        s.expect(f"arguments of {name}", (block, [at - start for at in others]), (expected, ends))
        s.expect("sizes of the environment", sizes, [_word(variables.count(0)), _word(len(variables))])
        s.expect(
            "start of the environment",
            variables.split(b"\0")[:2],
            [b"COLOR=red", f"HOSTNAME={name}".encode()],
        )
        s.observe(f"environment of {name}", variables.decode().split("\0"))
        s.expect(f"log of {name}", await containers.log(s, name), ["started"])
        await s.delete("Pod", name)
    await pods.run_pod(s, "unused", container={"args": ["-v"]})
    s.expect("log of a module without args_get", "args_get" in (await containers.log(s, "unused"))[0])


def _subscriptions(*rows: tuple[int, int, int, int]) -> Pointer:
    """Each has a kind, a clock or descriptor, a timeout in ms and flags. Their user data count from 1."""
    return Pointer(
        b"".join(
            struct.pack("<6Q", number, kind, subject, ms * _MS, 0, flags)
            for number, (kind, subject, ms, flags) in enumerate(rows, 1)
        )
    )


def _events(*rows: tuple[int, int, int]) -> bytes:
    """Each has its user data, an error and a kind."""
    return b"".join(struct.pack("<QHB21x", *row) for row in rows)


@scenario(on_node=True, pods=1)
async def clocks_and_polling(s: Session) -> None:
    pod = await agent.start(s, "agent")
    hour, events = (_CLOCK, 1, 3_600_000, 0), Out(256, False)
    streams = (_READ, 0, 0, 0), (_READ, 1, 0, 0), (_WRITE, 2, 0, 0), (_WRITE, 0, 0, 0)
    ready = _subscriptions(hour, *streams, (_CLOCK, 1, 1, 1), (_CLOCK, 2, 0, 0), (3, 0, 0, 0))
    reported = (2, 0, _READ), (3, _BADF, _READ), (4, 0, _WRITE), (5, _BADF, _WRITE), (6, 0, _CLOCK)
    await pod.expect(
        "clocks and polling",
        (("clock_res_get", 0, _LONG), 0, struct.pack("<Q", _MS)),
        (("clock_res_get", 1, _LONG), 0, struct.pack("<Q", _MS)),
        (("clock_res_get", 2, _LONG), _INVAL, b""),
        (("clock_res_get", 0, MEMORY - 7), _FAULT),
        (("clock_time_get", 2, 0, _LONG), _INVAL, b""),
        (
            ("poll_oneoff", ready, events, 8, _WORD),
            0,
            _events(*reported, (7, _INVAL, 0), (8, _INVAL, 3)),
            _word(7),
        ),
        (("poll_oneoff", ready, events, 0, _WORD), _INVAL, b"", b""),
        (("poll_oneoff", ready, events, 1025, _WORD), _INVAL, b"", b""),
        (("poll_oneoff", MEMORY - 47, events, 1, _WORD), _FAULT, b"", b""),
        (("poll_oneoff", ready, MEMORY - 31, 1, _WORD), _FAULT, b""),
        (("poll_oneoff", ready, events, 1, MEMORY - 3), _FAULT, b""),
        (("random_get", MEMORY - 1, 2), _FAULT),
    )
    before, poll, monotonic, after, earlier, wall, later, (_, (random,)) = await pod.run(
        ("k32_time_ms",),
        ("poll_oneoff", _subscriptions(hour, (_CLOCK, 0, 100, 0)), events, 2, _WORD),
        ("clock_time_get", 1, 0, _LONG),
        ("k32_time_ms",),
        ("k32_unix_time_ms",),
        ("clock_time_get", 0, 0, _LONG),
        ("k32_unix_time_ms",),
        ("random_get", Out(2051)),
    )
    monotonic_ms, wall_ms = (int.from_bytes(one.buffers[0], "little") // _MS for one in (monotonic, wall))
    s.expect("the first timeout ends a poll", poll, (0, [_events((2, 0, _CLOCK)), _word(1)]))
    s.expect(
        "the monotonic clock after a poll of 100 ms", before.result + 100 <= monotonic_ms <= after.result
    )
    s.expect("the realtime clock is k32_unix_time_ms", earlier.result <= wall_ms <= later.result)
    is_filled = 2045 < len(random) <= 2051 and b"\xaa" * 6 not in random and bytes(6) not in random
    s.expect("random_get fills exactly its buffer", is_filled)
