"""A node with signed firmware accepts only updates that are signed with the same key."""

import hashlib
import json
from contextlib import closing

from kube32_build.image import signing

from tests.conftest import BIN, ROOT, SimCluster, node_program
from tests.e2e.support.ota_images import NEXT, NOW
from tests.patience import PATIENCE_S
from tests.signing import key_file
from tests.unit.build.device import images

FIRMWARE = "/api/v1/nodes/vault/proxy/firmware"
SECTOR = 4096


def test_only_the_owners_firmware_is_installed_and_pods_keep_their_state(tmp_path, monkeypatch):
    monkeypatch.setenv("KUBE32_TRIAL_MS", f"500 {int(PATIENCE_S * 1000)}")
    owner, stranger = key_file(tmp_path), key_file(tmp_path, "stranger.pem")
    installed, newer = tmp_path / "k32node", tmp_path / "k32node-next"
    newer.write_bytes(node_program().read_bytes().replace(NOW.encode(), NEXT.encode()))
    good = signing.signed(newer.read_bytes(), signing.load_key(owner), newer)
    foreign = signing.signed(newer.read_bytes(), signing.load_key(stranger), newer)

    with closing(SimCluster(tmp_path / "cluster")) as cluster:

        def build(*arguments, code=0):
            return cluster.run(str(BIN / "kube32-build"), *map(str, arguments), code=code)

        def state():
            return json.loads(cluster.http("GET", FIRMWARE)[2])

        def count():
            return json.loads(cluster.http("GET", "/api/v1/namespaces/default/pods/counter/proxy/")[2])[
                "count"
            ]

        cluster.control_plane()
        key = build("sign", node_program(), "-o", installed, "--signing-key", owner).split()[-1]
        joining = ("--worker", "--kubeconfig", str(cluster.kubeconfig.with_name("worker.kubeconfig")))
        node = cluster.start("vault", *joining, program=installed, keeps=True)
        cluster.cli(
            "deploy", str(ROOT / "examples/counter/counter.wasm"), "--name", "counter", "--node", "vault"
        )
        cluster.kubectl("annotate", "pod", "counter", "kube32.io/migration=Never")
        cluster.kubectl("wait", "--for=condition=Ready", "pod/counter", f"--timeout={PATIENCE_S}s")
        before, counted = state(), count()
        assert before["signingKey"] == key

        missing = f"unsigned or truncated, and this node accepts only firmware signed with key {key[:16]}"
        assert missing in build("update", "vault", "--image", newer, code=1)
        for_a_chip = (
            images.write(tmp_path / "chip", app_bytes=6000, components="signed-updates") / "kube32.bin"
        )
        assert "cannot boot unsigned" in build("update", "vault", "--image", for_a_chip, code=2)
        modified = bytearray(good)
        modified[len(good) // 2] ^= 1
        for image, cause in (
            (good[:-1], missing),
            (good[:-SECTOR], missing),
            (good[: 100 * SECTOR], missing),
            (good + bytes(SECTOR), missing),
            (foreign, "the image is signed with key"),
            (bytes(modified), "does not match its signature"),
            (good[: 100 * SECTOR] + good[-SECTOR:], "does not match its signature"),
            # Only the first block of the sector counts.
            (foreign[: 1216 - SECTOR] + good[-SECTOR:-1216], "the image is signed with key"),
        ):
            status, _, body = cluster.http(
                "PUT", f"{FIRMWARE}?sha256={hashlib.sha256(image).hexdigest()}", image
            )
            assert (status, cause in json.loads(body)["message"]) == (400, True), body
            counted += 1
            assert count() == counted
        assert (state()["sha256"], state()["slot"]) == (before["sha256"], before["slot"])
        assert not list((node.folder / "firmware").glob("[ab]*"))

        assert f"vault: {NEXT} is verified" in build(
            "update", "vault", "--image", newer, "--signing-key", owner
        )
        assert count() == counted + 1
        assert state()["signingKey"] == key
        assert missing in build("update", "vault", "--image", node_program(), "--older", code=1)
