"""One fleet for each test file. A file may set API_SERVER_FLAGS and CONTROLLER_FLAGS."""

from contextlib import closing

import pytest

from tests.conftest import own_port
from tests.fleet.lab import Lab


@pytest.fixture(scope="module")
def lab(request, tmp_path_factory):
    flags = getattr(request.module, "API_SERVER_FLAGS", ())
    with Lab(tmp_path_factory.mktemp("fleet"), own_port, flags) as fleet:
        fleet.open(*getattr(request.module, "CONTROLLER_FLAGS", ()))
        with closing(fleet.link):
            yield fleet
            assert "Traceback" not in fleet.log("bridge-shed") + fleet.log("shed")
