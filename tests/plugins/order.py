"""`--reverse` runs the tests of each file from last to first, which finds a test that needs an earlier one."""

from itertools import groupby

import pytest


def pytest_addoption(parser):
    parser.addoption("--reverse", action="store_true", help="Run each file's tests from last to first.")


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config, items):
    if config.getoption("reverse"):
        items[:] = [item for _, file in groupby(items, lambda item: item.path) for item in list(file)[::-1]]
