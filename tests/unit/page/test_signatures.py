"""Somebody who listens to a page's traffic, or reads its Pod object, gains no access to the shipped module."""

import struct

import pytest
import wasmtime
from tests.support.page_requests import mac, signed
from tests.unit.page.rig import ENGINE, PASSWORD, UID, Rig

from kube32.page import bundle

ON = b'heater\n{"action":"set","on":true}'
OUTSIDE = "X-Forwarded-For: 192.0.2.1\n"


def test_the_password_and_the_key_open_nothing_when_they_are_sent_as_text():
    rig = Rig()
    assert rig.send("login", f"{PASSWORD}\n".encode()) == 401
    key = rig.log_in()
    for secret in (key.encode(), rig.body):
        assert rig.send("command", secret + b"\n" + ON) == 401
    assert not rig.calls


@pytest.mark.parametrize("operation", ["login", "command", "state"])
def test_a_recorded_request_is_never_accepted_again(operation):
    rig = Rig()
    key = rig.log_in()
    recorded = rig.sign(operation, PASSWORD if operation == "login" else key, ON * (operation == "command"))
    assert rig.send(*recorded) == 200
    for _ in range(12):
        assert (rig.send(*recorded), rig.body) == (401, b"stale")
        assert rig.post("project", key) == 200
    restarted = Rig(saved=rig.saved, seed=2)
    for _ in range(20):
        assert restarted.send(*recorded) == 401
        restarted.send("nonce")


def test_an_older_snapshot_does_not_accept_a_recorded_request():
    rig = Rig()
    recorded, snapshot = rig.sign("command", rig.log_in(), ON), bytes(rig.memory)
    assert rig.send(*recorded) == 200
    rig.memory[:] = snapshot
    rig.call("k32_restored")
    for _ in range(5):
        assert rig.send(*recorded) == 401
        rig.send("nonce")


def test_a_signature_fits_only_its_own_request():
    rig = Rig()
    query, body = rig.sign("command&at=1", rig.log_in(), ON)
    rig.send("nonce")
    with_new_nonce = f"command&at=1&nonce={rig.body.decode()}"
    for other in (with_new_nonce, query.replace("at=1", "at=2"), query.replace("command", "stop")):
        assert rig.send(other, body) == 401
    assert rig.send(query, body.replace(b"true", b"false")) == 401
    assert not rig.calls
    assert rig.send(query, body) == 200


def test_requests_may_overtake_each_other_and_a_flood_does_not_make_them_stale():
    rig = Rig()
    key = rig.log_in()
    requests = [signed(key, "project", rig.headers["Next-Nonce"].encode())]
    requests += [rig.sign("project", key) for _ in range(7)]
    for _ in range(100):
        assert rig.post("project", "a stranger's key") == 401
    assert [rig.send(*request) for request in reversed(requests)] == [200] * 8


@pytest.mark.parametrize("length", [8, 63, 64, 65, 128])
def test_the_module_and_the_browsers_signer_agree_with_pythons_hmac(length):
    password, message = "p" * length, bytes(range(length))
    rig = Rig(password=password)
    assert rig.post("project", rig.log_in(), message) == 200
    store = wasmtime.Store(ENGINE)
    exports = wasmtime.Instance(store, wasmtime.Module(ENGINE, bundle.signer()), []).exports(store)
    at = exports["__heap_base"].value(store)
    exports["memory"].write(store, password.encode() + message, at)
    exports["sign"](store, length, length)
    assert exports["memory"].read(store, at, at + 64).decode() == mac(password, message)


@pytest.mark.parametrize("is_public", [False, True])
def test_the_pods_uid_does_not_give_an_outside_client_the_history(is_public):
    rig = Rig(is_public=is_public)
    imported = f"{UID}\n".encode() + rig.history().imports_for(rig.history().legend["series"])[0]
    assert rig.send("history", f"{UID}\n".encode(), headers=OUTSIDE) == (200 if is_public else 401)
    assert rig.send("import", imported, headers=OUTSIDE) == 403
    assert rig.send("import", imported) == 200


def test_an_open_page_of_0_9_0_is_told_another_version_so_that_it_reloads():
    rig = Rig()
    rig.post("state", rig.log_in())
    (version,) = struct.unpack_from("<I", rig.body)
    assert rig.send("state", rig.saved[:32] + b"\n") == 200
    assert len(rig.body) == 4 and struct.unpack("<I", rig.body) != (version,)
