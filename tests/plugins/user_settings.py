"""Hides the user's Kube32 settings, with which tests would change or delete that user's real clusters."""

import os
import secrets

import pytest

SETTINGS = (
    "KUBE32_BOARDS",
    "KUBE32_DATA_DIR",
    "KUBE32_HOME",
    "KUBE32_NAME",
    "KUBE32_NETWORK",
    "KUBE32_REGISTRY_PASSWORD",
    "KUBE32_REGISTRY_USER",
    "KUBE32_SIGNING_KEY",
    "KUBE32_TOKEN",
    "KUBE32_WIFI_PASSWORD",
    "KUBECONFIG",
)


def pytest_configure():
    for name in SETTINGS:
        os.environ.pop(name, None)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item):
    """Each test starts without the tools' records of revocations and project folders."""
    state = item.config._tmp_path_factory.getbasetemp() / "state" / secrets.token_hex(8)
    os.environ["XDG_STATE_HOME"] = str(state)
