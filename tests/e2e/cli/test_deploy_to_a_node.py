"""`deploy --node` runs the pod on that node, or fails with the cause."""

import shutil

from tests.conftest import ROOT

MANIFEST = """\
apiVersion: apps/v1
kind: Deployment
metadata: {name: hello}
spec:
  selector: {matchLabels: {app: hello}}
  template:
    metadata: {labels: {app: hello}}
    spec:
      containers: [{name: hello, image: hello}]
"""


def test_each_deploy_replaces_the_pod_on_a_node_that_fits_only_one(own_cluster, tmp_path):
    cluster = own_cluster

    def running():
        pods = [pod for pod in cluster.get("pods")["items"] if pod["status"]["phase"] == "Running"]
        return [(pod["spec"]["nodeName"], pod["spec"]["containers"][0]["env"][0]["value"]) for pod in pods]

    cluster.control_plane()
    cluster.worker("tiny", "--profile", "board", "--hardware", "cardputer")
    (tmp_path / "build").mkdir()
    (tmp_path / "devices.yaml").write_text("build: {module: build/hello.wasm}")
    (tmp_path / "pod.yaml").write_text(MANIFEST)
    shutil.copy(ROOT / "examples/counter/counter.wasm", tmp_path / "build/hello.wasm")
    deploy = ("deploy", str(tmp_path), "--node", "tiny")
    for build in ("1", "2"):
        cluster.cli(*deploy, "--env", f"BUILD={build}")
        assert running() == [("tiny", build)]
    said = cluster.cli(*deploy, "--hardware", "gpio-19", code=1)
    assert "deployment/hello: GPIO 19" in said and running() == [("tiny", "2")]
    cluster.cli(*deploy, "--hardware", "", "--env", "BUILD=3")
    assert running() == [("tiny", "3")]
    scheduled = ("deploy", str(tmp_path), "--node", "", "--hardware", "tft-display", "--env", "BUILD=4")
    said = cluster.cli(*scheduled, "--memory", "200Ki", code=1)
    assert "nothing was changed" in said and "tiny, has 128Ki" in said and "--memory 64Ki" in said
    assert running() == [("tiny", "3")]
