"""A deploy that cannot create the new version leaves the old one running."""

import asyncio
import time
from pathlib import Path
from unittest import mock

import pytest

from kube32.console.errors import UserError
from kube32.contract.devices import driver_module
from kube32.deploy import sequence
from kube32.deploy.safe_edit import restore, store
from kube32.rules.objects import module as rules_module
from tests.conftest import ROOT
from tests.e2e.support.desk import CORE, DEVICES
from tests.e2e.support.full_devkit import MODULES, full_devkit
from tests.e2e.support.projects import DEPLOYMENTS, switch

pytestmark = pytest.mark.both_control_planes
PROGRAM = """
from kube32 import env, route
%s
@route("/")
def index(request):
    return "%d " + env("WORD", "none")
"""
PIN = "from machine import Pin\nled = Pin(%d, Pin.OUT)"
LARGE = ("--memory", "704Ki")  # two such pods do not fit together
BACKOFF_GROWS_S = 8  # after a refused deploy; the controller then pauses for about 12 s


@pytest.fixture
def devkit(tmp_path, control_plane_kind):
    with full_devkit(tmp_path, control_plane_kind) as found:
        yield found


def deploy(devkit, version, *options, code="", devices=None):
    folder = Path(devkit.write("shed", devices or {"lamp": switch(4)}))
    (folder / "main.py").write_text(PROGRAM % (code, version))
    return devkit.cli("deploy", folder, *options)


def serves(devkit, text):
    def response():
        return devkit.cluster.http("GET", f"{CORE}/services/shed/proxy/")[2].decode() == text

    devkit.cluster.until(f"the program responds with {text}", response)


def fill_store(devkit, free_bytes=0):
    """Waits for the node's periodic report of its modules, which would take 400 bytes of a full store."""

    def is_reported():
        return "wasm://python-" in str(devkit.items("/api/v1/nodes")["control"]["status"]["images"])

    devkit.cluster.until("the node lists the runtime", is_reported)
    devkit.fill_store(free_bytes)


def without_the_check():
    """As if another client had filled the store after the plan."""
    return mock.patch.object(store, "_usage", mock.AsyncMock(return_value=None))


def delayed(function):
    async def call(*arguments):
        await asyncio.sleep(BACKOFF_GROWS_S)
        return await function(*arguments)

    return call


def test_an_edit_that_the_store_cannot_take_is_refused_and_one_that_fits_is_not(devkit):
    assert deploy(devkit, 1, *LARGE).exit_code == 0
    fill_store(devkit)
    before = devkit.snapshot()
    for options in (["--plan"], []):
        done = deploy(devkit, 2, "--env", f"WORD={'x' * 200}", *options)
        assert done.exit_code == 1 and "nothing was changed: the store is full" in done.stderr
        assert "deployment/shed" in done.stderr
    assert deploy(devkit, 1).exit_code == 0
    assert devkit.snapshot() == before
    fill_store(devkit, free_bytes=1200)
    assert deploy(devkit, 2).exit_code == 0
    serves(devkit, "2 none")


def test_a_stopped_program_is_restored_if_its_replacement_is_refused(devkit):
    assert deploy(devkit, 1, *LARGE, "--env", "WORD=old").exit_code == 0
    fill_store(devkit)
    with without_the_check():
        done = deploy(devkit, 2, "--env", "WORD-", "--env", f"OTHER={'x' * 200}")
    assert done.exit_code == 1 and "cannot create its pod: the store is full" in done.stderr
    assert done.stderr.endswith("; the previous version was restored and runs again\n")
    serves(devkit, "1 old")
    devkit.empty_store()
    assert deploy(devkit, 2, "--env", "WORD-").exit_code == 0
    serves(devkit, "2 none")


def test_a_program_is_restored_although_the_controller_pauses_between_its_attempts(devkit):
    assert deploy(devkit, 1, *LARGE, "--env", "WORD=old").exit_code == 0
    fill_store(devkit)
    with without_the_check(), mock.patch.object(restore, "_restore", delayed(restore._restore)):
        done = deploy(devkit, 2, "--env", "WORD-", "--env", f"OTHER={'x' * 200}")
    assert done.stderr.endswith("; the previous version was restored and runs again\n")
    serves(devkit, "1 old")


def test_a_refusal_from_before_the_deploy_is_not_its_result(devkit):
    assert deploy(devkit, 1).exit_code == 0
    fill_store(devkit, free_bytes=2500)
    with without_the_check():
        assert "cannot create its pod: the store is full" in deploy(devkit, 2).stderr
    time.sleep(BACKOFF_GROWS_S)
    devkit.empty_store()
    assert deploy(devkit, 2).exit_code == 0
    serves(devkit, "2 none")


def test_a_program_that_stopped_for_a_new_device_is_restored_with_the_new_secret(devkit):
    secrets = Path(devkit.write("shed", {})) / "secrets.yaml"
    secrets.write_text("WORD: old")
    assert deploy(devkit, 1, *LARGE).exit_code == 0
    secrets.write_text("WORD: new")
    devices = {"lamp": switch(4), "fan": switch(5) | {"memory": "64Ki"}}
    devices |= {f"pump{pin}": switch(pin) | {"memory": "64Ki"} for pin in (6, 7, 15, 16)}
    with mock.patch.object(sequence, "_apply_device", side_effect=UserError("the Device was refused", 1)):
        done = deploy(devkit, 2, "--memory", "128Ki", devices=devices)
    assert "deployment.apps/shed stopped until the Devices and rules run" in done.stdout
    assert done.stderr.endswith("the Device was refused; the previous version was restored and runs again\n")
    serves(devkit, "1 new")


def test_a_program_is_not_restored_on_pins_that_it_has_given_up(devkit):
    assert deploy(devkit, 1, code=PIN % 5).exit_code == 0
    fill_store(devkit)
    with without_the_check():
        done = deploy(devkit, 2, code=PIN % 6)
    assert done.exit_code == 1 and "the store is full" in done.stderr
    assert done.stderr.endswith("the previous one was not restored, because its pins have changed\n")
    assert devkit.items(f"{CORE}/pods").keys() == {"lamp-driver"}


def test_a_rolling_update_names_why_its_pod_is_refused(devkit):
    assert deploy(devkit, 1).exit_code == 0
    fill_store(devkit, free_bytes=2500)
    assert "nothing was changed: the store is full" in deploy(devkit, 2).stderr
    with without_the_check():
        said = deploy(devkit, 2).stderr
    assert "cannot create its pod: the store is full" in said and "the previous version keeps running" in said
    serves(devkit, "1 none")
    assert deploy(devkit, 1).exit_code == 0, "reverting needs no new pod"


def test_modules_that_fit_only_one_at_a_time_are_refused_before_any_change(devkit):
    devices = "page: public\ndevices: {lamp: {driver: switch, pins: {pin: 4}}}"
    folder = devkit.write("shed", devices, "rules: [{when: lamp.on, for: 5s, then: lamp off}]")
    devkit.fill_modules()
    assert "too full for the module of rules/rules: " in devkit.cli("deploy", folder).stderr
    assert devkit.cli("push", ROOT / "host/kube32/rules/rules.wasm", "--name", "refused").exit_code == 1
    assert "refused" not in devkit.items(MODULES)
    devkit.fill_modules(free_bytes=len(rules_module()) + 2500)
    assert "too full for the module of rules/rules: " in devkit.cli("deploy", folder).stderr
    assert not devkit.items(DEVICES)
    devkit.fill_modules(free_bytes=len(rules_module()) + len(driver_module("switch")) + 2500)
    modules, done = devkit.items(MODULES).keys(), devkit.cli("deploy", folder)
    assert (
        "nothing was changed: module storage is too full for the module of deployment/shed-page"
        in done.stderr
    )
    assert not devkit.items(DEVICES) and not devkit.items(DEPLOYMENTS)
    assert devkit.items(MODULES).keys() == modules
    devkit.fill_modules(free_bytes=200_000)
    modules = {*devkit.items(MODULES), "driver-switch"}
    assert devkit.cli("deploy", folder).exit_code == 0
    assert devkit.items(MODULES).keys() == modules


def test_a_second_deploy_of_a_crashing_version_says_that_its_error_is_old(devkit):
    assert deploy(devkit, 1).exit_code == 0
    first = deploy(devkit, 2, code="raise OSError('no sensor')")
    assert first.exit_code == 1 and "before this deploy" not in first.stderr

    def warned():
        """The pod is between two starts for most of the time."""
        again = deploy(devkit, 2, code="raise OSError('no sensor')")
        return again if "crashed before this deploy" in again.stderr else None

    again = devkit.cluster.until("the warning", warned)
    assert again.exit_code == 1 and "kubectl delete pod shed-" in again.stderr
    assert "it restarts" not in again.stdout
