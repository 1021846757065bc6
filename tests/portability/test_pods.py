"""The journey's pods in Python and C.

Covers host/kube32/system.
"""

from contextlib import ExitStack

import pytest

from tests.portability import journey
from tests.portability.journey import DEFAULT, eventually, passes_test, up

pytestmark = pytest.mark.tier("nightly")


def test_pods_and_their_files_migrate_to_a_board_and_back(user, firmware, tmp_path):
    api, _ = up(user, "desk", "--nodes", "2")
    assert api.get("/api/v1/nodes/desk")["status"]["nodeInfo"]["operatingSystem"] == user.system
    with ExitStack() as stack:
        peer = "board" if firmware else "desk-2"
        if firmware:
            credentials = user.home / ".kube32/desk/worker.kubeconfig"
            stack.enter_context(
                journey.k32node(firmware, tmp_path / "board", "--worker", "--kubeconfig", credentials)
            )
        journey.migrate_files(user, api, "desk", peer)
        assert "42" in user.types("kube32-cli", "repl", "notes", keys="6 * 7\n")

        created = user.types("kube32-cli", "new", user.home / "hello", "--lang", "c")
        assert f"cd '{user.path(user.home / 'hello')}'" in created
        assert ("'; kube32-cli build" if user.system == "windows" else "' && kube32-cli build") in created
        assert b"\r" not in (user.home / "hello/main.c").read_bytes() and "\r" not in created
        user.types("kube32-cli", "build", user.home / "hello")
        user.types("kube32-cli", "deploy", "hello", "--node", "desk-2")
        visit = f"{DEFAULT}/services/hello/proxy/"
        assert "visitor 1." in eventually(lambda: api.send(visit))
        for count, node in enumerate(("desk", peer), 2):
            eventually(lambda node=node: api.is_ready(node))
            user.types("kube32-cli", "move", "hello", "--to", node)
            assert f"visitor {count}." in eventually(lambda: api.send(visit))
    passes_test(user, "hello", {"request": {"path": "/", "contains": "visitor 1."}}, "migrate")
