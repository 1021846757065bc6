"""The container image, made and started without a container engine."""

import json
import os
import shutil
import signal
import subprocess
import sys
import tarfile
from pathlib import Path
from typing import Any

import pytest
from kube32_build.packaging import container as image
from kube32_build.packaging import release

from kube32.console.errors import UserError
from tests.conftest import SimCluster, own_port
from tests.patience import PATIENCE, PATIENCE_S

MOST_BYTES = 100_000_000


@pytest.fixture(scope="module")
def archive(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The image as `make release` writes it."""
    folder = tmp_path_factory.mktemp("release")
    if sys.platform != "linux" or os.geteuid() != 0 or shutil.which("apt-get") is None:
        pytest.skip("the image's file system is made and started by root on Debian")
    try:
        return image.make(release.make_wheel(folder), folder, release.epoch())
    except UserError as error:
        if "Temporary failure" in str(error) or "Could not resolve" in str(error):
            pytest.skip(f"Debian's packages cannot be had: {error}")
        raise


class Container:
    """The image's file system, and its process as a container engine starts it."""

    def __init__(self, archive: Path, folder: Path) -> None:
        self.root = folder / "root"
        with tarfile.open(archive) as tar:

            def read(name: str) -> Any:
                opened = tar.extractfile(name)
                assert opened is not None
                return json.load(opened)

            self.listed = read("manifest.json")[0]
            self.config = read(self.listed["Config"])["config"]
            for layer in self.listed["Layers"]:
                with tarfile.open(fileobj=tar.extractfile(layer)) as files:
                    files.extractall(self.root, numeric_owner=True, filter="fully_trusted")
        (self.root / "proc").mkdir()  # as engines do

    def stop(self, process: subprocess.Popen[bytes]) -> int:
        """Ends the first process inside as `docker stop` does, and returns its exit code."""
        children = Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text().split()
        for child in children:
            os.kill(int(child), signal.SIGTERM)
        return process.wait(PATIENCE_S)

    def start(self, *arguments: str) -> subprocess.Popen[bytes]:
        """Runs the entry point as the image's user, who sees its own processes and files only."""
        user, _, group = self.config["User"].partition(":")
        inside = [
            "unshare",
            "--mount",
            "--pid",
            "--fork",
            "--kill-child",
            f"--root={self.root}",
            "--mount-proc",
        ]
        inside += [f"--setuid={user}", f"--setgid={group}", f"--wd={self.config['WorkingDir']}"]
        return subprocess.Popen(
            [*inside, *self.config["Entrypoint"], *arguments],
            env=dict(line.split("=", 1) for line in self.config["Env"]),
        )


@pytest.mark.tier("nightly")
def test_the_image_runs_a_cluster(archive: Path, tmp_path: Path) -> None:
    assert archive.stat().st_size < MOST_BYTES
    container = Container(archive, tmp_path)
    process = container.start("--listen", f"127.0.0.1:{own_port()}")
    try:
        data = container.root / "data"
        cluster = SimCluster(tmp_path)
        (tmp_path / "control").symlink_to(data)
        cluster.until("it serves", lambda: (data / "kubeconfig").exists() or process.poll() is not None)
        assert process.poll() is None
        cluster.kubectl("wait", "--for=condition=Ready", "node/kube32", PATIENCE)
        cluster.cli("deploy", "examples/counter/counter.wasm", "--name", "counter")
        cluster.kubectl("wait", "--for=condition=Ready", "pod/counter", PATIENCE)
        asked = cluster.kubectl("get", "--raw", "/api/v1/namespaces/default/pods/counter/proxy/")
        assert json.loads(asked)["count"] == 1
        assert data.stat().st_uid == (data / "kubeconfig").stat().st_uid == image.USER
    finally:
        code = container.stop(process)
    assert code == 0
