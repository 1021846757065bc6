"""The journey: what a user does on Windows or macOS, from an installed wheel.

On Linux it runs under Wine, with k32node as the board. On those systems it runs the installed commands, and a second
simulator stands in for the board: python -m pytest --confcutdir=tests/portability -m tier tests/portability

It has three files, so that no share of the nightly tier gets all of it.
"""

import os
import platform
import sys

import pytest

from tests.portability.users import User

UNDER_WINE = sys.platform == "linux"


@pytest.fixture(scope="session")
def installed(tmp_path_factory):
    folder = tmp_path_factory.mktemp("user")
    if not UNDER_WINE:
        yield User(folder)
        return
    from kube32_build.packaging import release

    from tests.portability import wine

    if platform.machine() != "x86_64" or not wine.conda():
        pytest.skip("the Windows Python needs an x86-64 machine, and micromamba, mamba or conda")
    with wine.computer(folder / "wine") as user:
        user.installs(release.make_wheel(folder))
        yield user


@pytest.fixture
def user(installed):
    yield installed
    installed.removes_clusters()
    assert not list(installed.home.glob(".kube32/*/"))


@pytest.fixture(scope="session")
def firmware():
    """The program k32node, or None where it does not run."""
    if not UNDER_WINE:
        return None
    from tests.support.builds import build

    return os.environ.get("KUBE32_NODE_PROGRAM") or build("native", target="k32node") / "k32node"
