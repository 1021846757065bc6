"""Hides the user's Kube32 settings, with which tests would change or delete that user's real clusters."""

import os
import tempfile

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


def pytest_configure(config):
    state = tempfile.TemporaryDirectory(prefix="kube32-state-", ignore_cleanup_errors=True)
    config.add_cleanup(state.cleanup)
    os.environ["XDG_STATE_HOME"] = state.name
    for name in SETTINGS:
        os.environ.pop(name, None)
