"""An update stores the new image's data file on a control plane first, and leaves nothing behind.

k32node contains its own data, so here it only names the file, and stands in for a chip that runs an earlier image.
"""

from contextlib import closing
from pathlib import Path

import pytest
from kube32_build.generate import image_data

from kube32.contract import CONSTANTS
from tests.e2e.support.counters import ask, deploy
from tests.e2e.support.devkit import Devkit, k32node
from tests.e2e.support.manifests import padded
from tests.e2e.support.ota_images import NEXT, NOW, image
from tests.patience import PATIENCE_S
from tests.unit.build.device.images import data_mark

DATA = image_data.build().content


@pytest.fixture
def devkit(tmp_path_factory, monkeypatch):
    monkeypatch.setenv("KUBE32_TRIAL_MS", f"500 {int(PATIENCE_S * 1000)}")
    with closing(Devkit(tmp_path_factory.mktemp("devkit"))) as cluster:
        cluster.boot()
        yield cluster


def roll_out(devkit, folder, program, code=0):
    (folder / "kube32-data.bin").write_bytes(DATA)
    return devkit.cli("firmware", "rollout", "--to", str(image(folder, program + data_mark(DATA))), code=code)


def modules(devkit):
    return {module["metadata"]["name"] for module in devkit.get("modules")["items"]}


def version(devkit):
    (node,) = devkit.get("nodes")["items"]
    return node["status"]["nodeInfo"]["kubeletVersion"]


def test_a_full_control_plane_refuses_the_update_and_takes_it_once_the_named_module_is_gone(devkit, tmp_path):
    deploy(devkit, "counter")
    count = ask(devkit, "counter", "/")["count"]
    size = (CONSTANTS.cluster_module_bytes - len(DATA) // 2) // 2
    for name in ("ballast", "cargo"):
        (tmp_path / f"{name}.wasm").write_bytes(padded(size, name))
        devkit.cli("push", str(tmp_path / f"{name}.wasm"))
    before = modules(devkit)

    said = roll_out(devkit, tmp_path, k32node().read_bytes(), code=1)
    assert "cannot store the update's data file" in said
    assert "No pod uses these Modules, which kubectl delete module frees: ballast (" in said
    assert "counter (" not in said
    assert (version(devkit), modules(devkit)) == (NOW, before)

    devkit.kubectl("delete", "module", "ballast")
    assert f"{NEXT} is verified" in roll_out(devkit, tmp_path, k32node().read_bytes())
    assert modules(devkit) == before - {"ballast"}
    assert ask(devkit, "counter", "/")["count"] == count + 1


def test_a_rollback_removes_the_data_file(devkit, tmp_path):
    marks = f"K32_FIRMWARE:kind=native;version={NEXT};K32_IMAGE:board=native;components=control-plane;"
    said = roll_out(devkit, tmp_path, Path("/bin/false").read_bytes() + marks.encode(), code=1)
    assert f"{NOW} is running again" in said
    assert not modules(devkit)
