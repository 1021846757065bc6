"""Who gets into a project's page: not the holder of an old password, and always the owner."""

import json
import socket
from contextlib import ExitStack, closing, suppress
from pathlib import Path
from urllib.parse import urlsplit

import pytest

from kube32.client import mdns
from kube32.page.format import CONTENT_TYPE
from tests.conftest import BIN, SimCluster, own_port
from tests.e2e.support.devkit import devkit_program
from tests.e2e.support.page import OLD_VALUE, PASSWORD, Phone, import_a_day
from tests.e2e.support.projects import House, switch

NEW_PASSWORD = "second secret"
TIMED_OUT = b"HTTP/1.1 400"  # the response to a body that has not arrived within its time
DEVICES = {"lamp": switch(4)}
# It is valid, and fails only when it starts.
FAILING_DRIVER = "from kube32 import driver\ndriver.readings(t='C')(lambda: {'t': 1})\nraise OSError(5)\n"


def write(house, password=PASSWORD, page=True, devices=DEVICES, **files):
    folder = house.write("shed", json.dumps({"page": page, "devices": devices}))
    (Path(folder) / "secrets.yaml").write_text(f"PAGE_PASSWORD: {password}")
    for name, text in files.items():
        (Path(folder) / f"{name}.py").write_text(text)
    return folder


def opened(house, **files):
    phone = Phone(house.cluster.cli("deploy", write(house, **files))).wait(house.cluster).log_in()
    import_a_day(house, phone)
    return phone


def assert_is_renewed(house, phone, password=NEW_PASSWORD):
    phone.wait(house.cluster)
    assert phone.command("lamp", on=True)[0] == 401
    assert phone.ask("login", credential=PASSWORD)[0] == 401
    assert phone.log_in(password).history().means[0][0] == OLD_VALUE


@pytest.mark.both_control_planes
def test_the_old_password_ends_although_the_deployment_fails(own_cluster):
    own_cluster.control_plane("control", "--hardware", "devkit", "--node-ip", "127.0.0.1")
    house = House(own_cluster)
    phone = opened(house)
    folder = write(
        house, NEW_PASSWORD, devices=DEVICES | {"probe": {"driver": "probe.py"}}, probe=FAILING_DRIVER
    )
    assert "secret/shed-secrets configured" in own_cluster.cli("deploy", folder, code=1)
    assert_is_renewed(house, phone)

    # The page restarts once if only its password changes, and twice if its content does too.
    for password, devices in (("third secret", DEVICES), ("fourth secret", DEVICES | {"fan": switch(5)})):
        said = own_cluster.cli("deploy", write(house, password, devices=devices), "--prune", code=None)
        assert "page: http" in said and "without its history" not in said, said
        assert_is_renewed(house, phone, password)
    assert "shed-page unchanged" in own_cluster.cli("deploy", folder)


def test_a_page_that_the_files_no_longer_want_is_closed(own_cluster):
    own_cluster.control_plane("control", "--hardware", "devkit")
    house = House(own_cluster)
    phone = opened(house, main="import kube32\nprint(kube32.env('PAGE_PASSWORD', '') != '')\n")
    said = own_cluster.cli("deploy", write(house, NEW_PASSWORD, page=False), code=None)
    assert "deployment/shed-page deleted" in said and "service/shed-page deleted" in said
    own_cluster.until("the port is closed", lambda: phone.ask("state")[0] == 0)


@pytest.mark.parametrize("kind", ["simulator", "devkit"])
def test_clients_that_never_finish_a_request_do_not_keep_the_owner_out(tmp_path, kind):
    head = f"POST /?state HTTP/1.1\r\nHost: a\r\nContent-Type: {CONTENT_TYPE}\r\nContent-Length: 40\r\n\r\n"
    options = ["--listen", f"127.0.0.1:{own_port()}", "--no-ingress", "--hardware", "devkit"]
    with closing(SimCluster(tmp_path, control_plane_kind="simulator")) as cluster, ExitStack() as stack:
        if kind == "devkit":
            cluster.start("control", *options, "--enable-flash", "--control-plane", program=devkit_program())
        else:
            cluster.start("control", *options, program=BIN / "kube32-sim")
        phone = opened(House(cluster))
        address = urlsplit(phone.url)
        clients = []
        for begun in ("", head[:20], head + "key") * 10:
            clients.append(stack.enter_context(socket.create_connection((address.hostname, address.port))))
            clients[-1].sendall(begun.encode())
        assert phone.command("lamp", on=True)[0] == 200
        for client in clients:
            client.setblocking(False)
            with suppress(BlockingIOError, ConnectionError):
                assert not client.recv(100).startswith(TIMED_OUT), "the owner had to wait for that"


@pytest.mark.parametrize(("name", "is_printed"), [("control.local", True), ("other.local", False)])
def test_deploy_prints_the_local_name_only_if_the_board_answers_to_it(
    tmp_path, monkeypatch, name, is_printed
):
    monkeypatch.setenv(mdns.VARIABLE, f"127.0.0.1:{own_port()}")
    with closing(SimCluster(tmp_path, control_plane_kind="firmware")) as cluster:
        cluster.control_plane("control", "--hardware", "devkit", "--node-ip", "127.0.0.1", "--mdns", name)
        said = cluster.cli("deploy", write(House(cluster)))
        assert (f"page: http://control.local:{urlsplit(Phone(said).url).port}/" in said) == is_printed
