"""An editor of one namespace, who can neither list nor create Modules, deploys Python."""

import json

import pytest

from tests.e2e.python.cluster import ask, write

PROGRAM = "import kube32\nkube32.route('/')(lambda request: [%d])"


@pytest.mark.simulator_only
def test_an_editor_uses_the_runtime_that_an_administrator_has_installed(own_cluster, tmp_path):
    own_cluster.control_plane()
    kubectl, cli = own_cluster.kubectl, own_cluster.cli
    kubectl("create", "serviceaccount", "editor")
    kubectl("create", "rolebinding", "editor", "--clusterrole=edit", "--serviceaccount=default:editor")
    config = json.loads(kubectl("config", "view", "--raw", "-o", "json"))
    config["users"][0]["user"] = {"token": kubectl("create", "token", "editor").strip()}
    (tmp_path / "editor").write_text(json.dumps(config))
    deploy = (
        "--kubeconfig",
        str(tmp_path / "editor"),
        "deploy",
        write(tmp_path / "own", {"main.py": PROGRAM % 1}),
    )

    assert "ask an administrator" in cli(*deploy, code=1)
    cli("-n", "kube-system", "deploy", write(tmp_path / "any", {"main.py": PROGRAM % 2}))
    cli(*deploy)
    assert ask(own_cluster, "own") == [1]
