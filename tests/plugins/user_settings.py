"""Hides the user's Kube32 settings, with which tests would change or delete that user's real clusters."""

import os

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
