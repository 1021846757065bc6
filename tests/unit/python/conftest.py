import pytest

from kube32.python import runtime


@pytest.fixture(scope="session", autouse=True)
def built_runtime():
    """So that no command has to build it within its time limit."""
    runtime.runtime()
