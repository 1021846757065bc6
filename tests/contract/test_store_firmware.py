"""The firmware's store and the simulator's answer the same operations alike: revisions, refusals, order, what a restart
keeps.
"""

from pathlib import Path
from random import Random
from typing import Any

import orjson
import pytest

from kube32.contract import K32L, LIMITS
from kube32.formats.k32l import Geometry
from kube32.store.entry import Entry
from kube32.store.errors import StoreError
from kube32.store.flash import FlashError
from kube32.store.flash_memory import MemoryFlash
from kube32.store.journal import Journal, open_log
from kube32.store.persist_policy import PersistPolicy
from kube32.store.ring import EventRing
from kube32.store.store import Store
from tests.contract.firmware import run

SIGNS = {"ADDED": "+", "MODIFIED": "=", "DELETED": "-"}


class Breaking(MemoryFlash):
    """A flash that fails from some time on, with the words of the firmware's."""

    broken = False

    def erase(self, slot: int) -> None:
        self._refuse()
        super().erase(slot)

    def program(self, offset: int, data: bytes) -> None:
        self._refuse()
        super().program(offset, data)

    def _refuse(self) -> None:
        if self.broken:
            raise FlashError("the power failed")


class Session:
    """What k32core does with `store-apply`, on the simulator's store."""

    def __init__(self) -> None:
        self.flash = Breaking(Geometry(LIMITS.journal_bytes // K32L.sector_bytes))
        self.now = 1.0
        self.boot()

    def boot(self) -> str:
        self.journal = Journal(open_log(self.flash, LIMITS), LIMITS, clock=lambda: self.now)
        self.store = Store(LIMITS, journal=self.journal)
        self.ring = EventRing(LIMITS.watch_ring_events, LIMITS.watch_ring_bytes, self.store.revision)
        self.store.subscribe("/registry/", self.ring.append)
        return "ok"

    def answer(self, line: str) -> str:
        verb, *words = line.split(" ", 4)
        try:
            return str(getattr(self, f"on_{verb}")(*words))
        except StoreError as error:
            # The simulator's error of a commit names no key.
            return f"error {error.key or words[0]}: {error.message}"

    def on_put(self, key: str, expected: str, user: str, text: str) -> str:
        version = None if expected == "-" else int(expected)
        entry = self.store.put(key, orjson.loads(text), expected_version=version, agent=user == "agent")
        return f"entry {entry.revision} {entry.key} {entry.value.decode()}"

    def on_delete(self, key: str, expected: str, user: str) -> str:
        version = None if expected == "-" else int(expected)
        entry = self.store.delete(key, expected_version=version, agent=user == "agent")
        return f"entry {entry.revision} {entry.key} {entry.value.decode()}"

    def on_get(self, key: str) -> str:
        entry = self.store.get(key)
        return f"entry {entry.revision} {entry.key} {entry.value.decode()}" if entry else "nothing"

    def on_list(self, prefix: str, after: str, limit: str) -> str:
        found, _ = self.store.scan(prefix, after="" if after == "-" else after, limit=int(limit))
        return "".join(["list", *(f" {entry.key}@{entry.revision}" for entry in found)])

    def on_count(self, prefix: str) -> str:
        return f"count {self.store.count(prefix)}"

    def on_ring(self, resource: str, revision: str) -> str:
        changes = [record.change for record in self.ring.after(int(revision))]
        seen = "".join(f" {SIGNS[c.type]}{c.key}@{c.revision}" for c in changes)
        return f"ring {self.ring.oldest(resource)}{seen}"

    def on_class(self, key: str, user: str, old: str, new: str) -> str:
        before, after = (None if text == "-" else Entry(key, text.encode(), 1) for text in (old, new))
        return f"class {PersistPolicy().classify(key, before, after, user == 'agent').name.lower()}"

    def on_break(self) -> str:
        self.flash.broken = True
        return "ok"

    def on_later(self, ms: str) -> str:
        self.now += int(ms) / 1000
        self.journal.flush_due()
        return "ok"

    def on_restart(self) -> str:
        return self.boot()


def firmware(lines: list[str], place: Path) -> list[str]:
    """The firmware's answers, one for each line."""
    path = place / "operations.txt"
    path.write_text("".join(f"{line}\n" for line in lines))
    done = run("store-apply", path)
    assert done.returncode == 0, done.stderr.decode()
    return done.stdout.decode().split("\n")[:-1]


def compare(lines: list[str], place: Path) -> None:
    """Both sides' answers, line by line."""
    session = Session()
    for line, found in zip(lines, firmware(lines, place), strict=True):
        assert found == session.answer(line), line[:200]


def obj(kind: str, name: str, **parts: Any) -> str:
    """An object on one line, its metadata where a client may put it."""
    metadata = {"name": name, "namespace": "default", **parts.pop("metadata", {})}
    return orjson.dumps({"apiVersion": "v1", "kind": kind, "metadata": metadata, **parts}).decode()


def operations(random: Random, count: int) -> list[str]:
    lines = []
    for _ in range(count):
        name = f"{random.choice('abc')}{random.randrange(6)}"
        kind, plural = random.choice(
            (
                ("ConfigMap", "configmaps"),
                ("Pod", "pods"),
                ("Node", "nodes"),
                ("Lease", "leases"),
                ("X", "xs.e.io"),
            )
        )
        key = f"/registry/{plural}/default/{name}"
        user = random.choice(("user", "agent"))
        expected = random.choice(("-", "-", "-", "0", str(random.randrange(1, 80))))
        step = random.random()
        if step < 0.6:
            parts: dict[str, Any] = {"data": {"v": "x" * random.randrange(5)}}
            if random.random() < 0.4:
                parts["status"] = {"phase": random.choice(("Running", "Pending"))}
            if random.random() < 0.3:
                parts["spec"] = {
                    "nodeName": random.choice(("n1", "n2")),
                    "list": [1, None, True, -5, 'ü\n"\\'],
                }
            lines.append(f"put {key} {expected} {user} {obj(kind, name, **parts)}")
        elif step < 0.75:
            lines.append(f"delete {key} {expected} {user}")
        else:
            lines.append(
                random.choice(
                    (
                        f"get {key}",
                        f"list /registry/{plural}/default/{name[:1]} - 0",
                        f"list /registry/ /registry/{plural}/default/{name} 5",
                        f"count /registry/{plural[:3]}",
                        f"ring /registry/{plural}/ {random.randrange(60)}",
                        f"later {random.choice((10, 900, 700_000))}",
                        "restart",
                    )
                )
            )
    return lines


@pytest.mark.parametrize("seed", range(25))
def test_random_operations_get_the_same_answers(seed: int, tmp_path: Path) -> None:
    compare(operations(Random(seed), 150), tmp_path)


POD = "/registry/pods/default/p"
RESTORED = {"annotations": {"kube32.io/restore-from": "c"}}
STARTED = {"containerStatuses": [{"name": "m", "containerID": "wasm://1/m/0"}]}
CASES = {
    "a user's write is durable": ("-", "user", {"data": {"v": "1"}}, {"data": {"v": "2"}}),
    "a controller's write comes within a second": ("-", "agent", {"data": {"v": "1"}}, {"data": {"v": "2"}}),
    "a binding is durable": ("-", "agent", {"spec": {}}, {"spec": {"nodeName": "n"}}),
    "a finalizer is durable": ("-", "agent", {"spec": {}}, {"metadata": {"finalizers": ["f"]}, "spec": {}}),
    "a guard is durable": ("-", "agent", {}, {"metadata": {"annotations": {"kube32.io/guards": "a:b.on"}}}),
    "a status comes within a second": ("-", "agent", {"status": {}}, {"status": {"phase": "Running"}}),
    "an empty status is no status": ("-", "agent", {"status": None}, {}),
    "the start of a restored pod is durable": (
        "-",
        "agent",
        {"metadata": RESTORED, "status": {"containerStatuses": [{"name": "m"}]}},
        {"metadata": RESTORED, "status": STARTED},
    ),
    "the start of another pod comes within a second": ("-", "agent", {"status": {}}, {"status": STARTED}),
    "the target of a checkpoint is durable": (
        "-",
        "agent",
        {"status": {"phase": "Saving", "targetNode": "a"}},
        {"status": {"phase": "Saving", "targetNode": "b"}},
    ),
    "a node's port comes within a second": (
        "-",
        "agent",
        {"status": {"daemonEndpoints": {"kubeletEndpoint": {"Port": 5}}}},
        {"status": {"daemonEndpoints": {"kubeletEndpoint": {"Port": 6}}}},
    ),
    "the size of a checkpoint comes within a second": (
        "-",
        "agent",
        {"status": {}},
        {"status": {"sizeBytes": 5}},
    ),
}


@pytest.mark.parametrize("wait", [0, 500, 900, 601_000])
@pytest.mark.parametrize(
    "kind", ["pods", "nodes", "leases", "events", "checkpoints", "jobs", "widgets.example.com"]
)
@pytest.mark.parametrize("case", CASES)
def test_a_restart_keeps_and_forgets_the_same_writes(case: str, kind: str, wait: int, tmp_path: Path) -> None:
    """What the persist policy says shows in what is there after a cut."""
    _, user, first, second = CASES[case]
    key = f"/registry/{kind}/default/x"
    compare(
        [
            f"put {key} - user {obj('Any', 'x', **dict(first))}",
            "later 700000",
            f"put {key} - {user} {obj('Any', 'x', **dict(second))}",
            f"later {wait}",
            "restart",
            f"get {key}",
            f"put {key} - {user} {obj('Any', 'x', last={})}",
        ],
        tmp_path,
    )


def test_a_heartbeat_reaches_the_journal_after_ten_minutes(tmp_path: Path) -> None:
    key = "/registry/nodes/n"
    for wait_ms, expected in ((590_000, "first"), (601_000, "second")):
        lines = [
            f"put {key} - user {obj('Node', 'n', status={'heartbeat': 'first'})}",
            f"put {key} - agent {obj('Node', 'n', status={'heartbeat': 'second'})}",
            f"later {wait_ms}",
            "restart",
            f"get {key}",
        ]
        compare(lines, tmp_path)
        assert f'"heartbeat":"{expected}"' in firmware(lines, tmp_path)[-1]


def test_pending_updates_coalesce_and_unchanged_content_is_not_written(tmp_path: Path) -> None:
    """The object comes back with its first revision only if neither update reached the flash."""
    first, changed = (obj("Pod", "p", status={"phase": phase}) for phase in ("Pending", "Running"))
    lines = [
        f"put {POD} - user {first}",
        f"put {POD} - agent {changed}",
        f"put {POD} - agent {first}",
        "later 2000",
        "restart",
        f"get {POD}",
    ]
    compare(lines, tmp_path)
    created, _, reverted, *_, recovered = firmware(lines, tmp_path)
    assert recovered == created != reverted


def test_revisions_are_reserved_in_blocks_and_never_go_back(tmp_path: Path) -> None:
    """Leases are not journaled, so only the RevisionMark records know of their revisions."""
    block = LIMITS.journal_revision_block
    renewals = [
        f"put /registry/leases/d/l - agent {obj('Lease', 'l', spec={'n': n})}" for n in range(block + 5)
    ]
    lines = [*renewals, "restart", renewals[0], "restart", renewals[0]]
    compare(lines, tmp_path)
    first, *_, last, second_boot, third_boot = (
        int(line.split()[1]) for line in firmware(lines, tmp_path) if line.startswith("entry ")
    )
    assert first + block < last < second_boot <= last + 2 * block
    assert third_boot == second_boot + block


def test_periodic_checkpoints_are_not_journalled_and_others_are(tmp_path: Path) -> None:
    labels = {"metadata": {"labels": {"kube32.io/trigger": "periodic"}}}
    compare(
        [
            f"put /registry/checkpoints/default/p - user {obj('Checkpoint', 'p', **labels)}",
            f"put /registry/checkpoints/default/u - user {obj('Checkpoint', 'u')}",
            "restart",
            "list /registry/checkpoints/ - 0",
        ],
        tmp_path,
    )


@pytest.mark.parametrize(
    "text",
    [
        '{"metadata":{"resourceVersion":"7","name":"a"},"kind":"X"}',
        '{"kind":"X"}',
        '{"metadata":{},"a":[]}',
        '{"metadata":null,"a":{}}',
        '{"a":"\\u00e9\\ud83d\\ude00\\/\\b","metadata":{"name":"\\u0001"}}',
        '{"a":9223372036854775807,"b":-0.5,"metadata":{}}',
        '{"a":18446744073709551615,"b":1e-7,"metadata":{"resourceVersion":{"a":1}}}',
        '{"a":1,"metadata":{"n":1,"m":0,"n":[2]},"b":2,"a":{"c":1,"c":[]}}',
        '{"metadata":{"name":"a"},"metadata":{"name":"b"}}',
        '{"a":"\\u007f\\u2028\\u0000","metadata":false}',
        '{"metadata":[]}',
        '{"metadata":""}',
        '{"metadata":0}',
        ' { "metadata" : { } , "a" : [ 1 , { } ] }\t',
    ],
)
def test_the_revision_goes_into_the_same_place_of_the_same_bytes(text: str, tmp_path: Path) -> None:
    compare([f"put {POD} - user {text}", f"get {POD}", f"put {POD} - user {text}"], tmp_path)


def test_a_value_of_more_than_64_kib_is_refused_in_the_same_words(tmp_path: Path) -> None:
    fits = obj("Pod", "p", data="x" * (LIMITS.store_value_bytes - 120))
    compare(
        [
            f"put {POD} - user {fits}",
            f"put {POD} - user {obj('Pod', 'p', data='x' * LIMITS.store_value_bytes)}",
        ],
        tmp_path,
    )


def test_a_full_store_refuses_what_is_new_and_takes_what_shrinks(tmp_path: Path) -> None:
    lines = [
        f"put /registry/configmaps/default/c{number:02} - user {obj('ConfigMap', 'c', data='x' * 60_000)}"
        for number in range(34)
    ]
    small = obj("ConfigMap", "c", data="small")
    random = Random(1)
    random.shuffle(lines)  # of equal ones, the oldest are named
    lines += [
        f"put /registry/configmaps/default/c00 - user {small}",
        "delete /registry/configmaps/default/c01 - user",
        f"put /registry/configmaps/default/new - user {obj('ConfigMap', 'new', data='x' * 50_000)}",
        "count /registry/",
        "restart",
        "list /registry/ - 0",
    ]
    compare(lines, tmp_path)


def test_the_ring_of_events_forgets_old_states_at_the_same_bytes(tmp_path: Path) -> None:
    """What is too large for it is not kept, and costs other resources nothing."""
    budget = LIMITS.watch_ring_bytes
    lines = [f"put /registry/leases/default/l - agent {obj('Lease', 'l', a=a)}" for a in (1, 2)]
    for step, size in enumerate((100, budget // 3, budget // 3, budget // 2, 50, budget + 1, 60, 70)):
        lines += [
            f"put {POD} - user {obj('Pod', 'p', step=step, data='x' * size)}",
            "ring /registry/pods/ 0",
            "ring /registry/leases/ 0",
        ]
    compare([*lines, f"delete {POD} - user", "ring /registry/pods/ 0"], tmp_path)


@pytest.mark.parametrize(
    "stamp", ['""', "0", "0.0", "-0.0", "false", "true", "null", "{}", "[]", '"t"', "[0]", "1"]
)
def test_an_object_that_is_being_deleted_may_grow_in_a_full_store(stamp: str, tmp_path: Path) -> None:
    lines = [
        f"put /registry/configmaps/default/c{number:02} - user {obj('ConfigMap', 'c', data='x' * 60_000)}"
        for number in range(33)
    ]
    data = "x" * 64_000
    compare(
        [
            *lines,
            "put /registry/configmaps/default/c01 - user "
            f'{{"metadata":{{"deletionTimestamp":{stamp}}},"data":"{data}","more":[]}}',
            "put /registry/configmaps/default/c02 - user "
            f'{{"metadata":{{"deletionTimestamp":{stamp}}},"data":"{data}","more":[]}}',
            *(f'put /registry/configmaps/default/c0{n} - user {{"data":"{data}"}}' for n in range(3, 9)),
        ],
        tmp_path,
    )


def test_steps_of_a_move_find_room_in_a_full_store(tmp_path: Path) -> None:
    move = "/registry/checkpoints/default/m"
    lines = [
        f"put /registry/configmaps/default/c{number:02} - user {obj('ConfigMap', 'c', data='x' * 60_000)}"
        for number in range(32)
    ]
    lines += [f"put /registry/secrets/default/s{n:02} - user {obj('Secret', 's')}" for n in range(70)]
    lines += [f"put {move} - user {obj('Checkpoint', 'm', status={'phase': 'Pending'})}"]
    lines += [
        f"put /registry/secrets/default/s{n:02} - user {obj('Secret', 's', data='x' * 1_000)}"
        for n in range(70)
    ]
    lines += [f"put /registry/secrets/default/s00 - agent {obj('Secret', 's', data='x' * 9_000)}"]
    lines += [
        f"put {move} - agent {obj('Checkpoint', 'm', status={'phase': phase, 'message': 'x' * 500})}"
        for phase in ("Saving", "Moving", "Failed")
    ]
    compare(lines, tmp_path)


def test_a_flash_that_fails_ends_all_writes_and_leaves_what_was(tmp_path: Path) -> None:
    other = "/registry/leases/default/l"
    compare(
        [
            f"put {POD} - user {obj('Pod', 'p', a=1)}",
            f"put {other} - agent {obj('Lease', 'l')}",
            "break",
            f"put {POD} - user {obj('Pod', 'p', a=2)}",
            f"get {POD}",
            f"put {POD} - user {obj('Pod', 'p', a=1)}",
            f"put {POD} 0 user {obj('Pod', 'p', a=1)}",
            f"delete {POD} - user",
            f"put {other} - agent {obj('Lease', 'l', a=2)}",
            f"delete {other} - agent",
            "list /registry/ - 0",
            "ring /registry/pods/ 0",
        ],
        tmp_path,
    )


def test_objects_are_nested_as_deep_on_both_sides(tmp_path: Path) -> None:
    for opening, closing in (("[", "]"), ('{"a":', "}")):
        for levels, stored in ((252, True), (253, True), (254, False), (2000, False)):
            text = f'{{"metadata":{{}},"a":{opening * levels}1{closing * levels}}}'
            answer = firmware([f"put {POD} - user {text}"], tmp_path)[0]
            assert answer.startswith(f"entry 2 {POD} ") == stored
            session = Session()
            try:
                assert session.answer(f"put {POD} - user {text}").startswith(f"entry 2 {POD} ") == stored
            except orjson.JSONDecodeError:  # the reader's own limit
                assert not stored


VALUES = (None, "", 0, False, True, 1, "a", "b", [], ["f"], {}, {"a": 1}, {"a": None})
PREFIXES = (
    "pods",
    "nodes",
    "namespaces",
    "events",
    "leases",
    "checkpoints",
    "jobs",
    "services",
    "example.com/lamps",
)


def random_object(random: Random) -> dict[str, Any]:
    """One of which any part that the policy looks at may be missing, null, empty or set."""

    def some(choices: dict[str, tuple[Any, ...]], chance: float) -> dict[str, Any]:
        return {name: random.choice(values) for name, values in choices.items() if random.random() < chance}

    stamps = (None, "", "2026-01-01T00:00:00Z")
    lists: tuple[Any, ...] = (None, [], ["a"])
    labels = (None, {}, {"a": "b"}, {"kube32.io/trigger": "periodic"}, {"kube32.io/trigger": None})
    ready = (None, "", "True", "Unknown")
    conditions = [
        [{"type": "Other"}, {"type": "Ready", "status": status, "at": at}] for status in ready for at in "12"
    ]
    metadata = some(
        {
            "uid": (None, "1", "2"),
            "finalizers": lists,
            "deletionTimestamp": stamps,
            "ownerReferences": lists,
            "labels": labels,
            "annotations": labels,
            "managedFields": lists,
            "generation": (None, 1, 2),
        },
        0.15,
    )
    parts = some(
        {"spec": (None, {}, {"nodeName": None}, {"nodeName": "a"}, {"nodeName": "b"}, {"x": 1})}, 0.4
    )
    status = some({"phase": (None, "", "Saving", "Moving"), "conditions": (None, [], [{}], *conditions)}, 0.6)
    parts |= some({"status": (None, {}, status, status, status)}, 0.7) | some({"data": VALUES}, 0.1)
    return {"metadata": metadata, **parts}


@pytest.mark.parametrize("seed", range(8))
def test_both_sides_choose_the_same_class_for_a_write(seed: int, tmp_path: Path) -> None:
    random = Random(seed)
    lines = []
    for _ in range(500):
        old, new = random_object(random), random_object(random)
        if random.random() < 0.7:  # mostly a change of little
            part = random.choice(tuple(new))
            new = {**old, part: new[part]}
        texts = [orjson.dumps(old).decode(), orjson.dumps(new).decode()]
        if random.random() < 0.1:
            texts[random.randrange(2)] = "-"
        user = "user" if random.random() < 0.1 else "agent"
        lines.append(f"class /registry/{random.choice(PREFIXES)}/d/x {user} {' '.join(texts)}")
    compare(lines, tmp_path)
    classes = {line.split()[1] for line in firmware(lines, tmp_path)}
    assert classes == {"never", "heartbeat", "controller", "durable"}


@pytest.mark.parametrize(
    "text",
    [
        "",
        "{",
        '{"a":1,}',
        '{"a":01}',
        "[" * 300 + "]" * 300,
        '{"a":"\\ud800"}',
        '"text"',
        '{"metadata":"text"}',
        '{"metadata":[1]}',
        '{"metadata":true}',
    ],
)
def test_what_is_no_object_is_refused_and_nothing_is_stored(text: str, tmp_path: Path) -> None:
    path = tmp_path / "operations.txt"
    path.write_text(f"put {POD} - user {text}\nget {POD}\n")
    answers = run("store-apply", path).stdout.decode().splitlines()
    assert answers[0].startswith(f"error {POD}: the object cannot be stored as JSON: ")
    assert answers[1] == "nothing"
