from contextlib import closing

import pytest

from tests.e2e.support.devkit import Devkit


@pytest.fixture
def blank(tmp_path_factory):
    """A control plane that has not booted yet. The folder's name is short, for the console's socket."""
    with closing(Devkit(tmp_path_factory.mktemp("devkit"))) as cluster:
        yield cluster


@pytest.fixture
def devkit(blank):
    blank.boot()
    return blank
