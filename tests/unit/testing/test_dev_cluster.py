"""The boards that `kube32-cli dev` simulates for a project."""

import pytest
from tests.support.checking import write

from kube32.console.errors import UserError
from kube32.console.findings import Findings
from kube32.project.manifests import PodFlags
from kube32.testing.dev_cluster import DevCluster

pytestmark = pytest.mark.tier("medium")

LAMP = "devices: {lamp: {driver: switch, pins: {pin: 4}%s}}\n"
SELECTS = ", nodeSelector: {kube32.io/board: cardputer}"
POD = "{apiVersion: v1, kind: Pod, metadata: {name: app}, spec: {nodeName: desk, containers: [{name: app}]}}"
CASES = {
    "unnamed": ({"devices.yaml": LAMP % ""}, {"devkit": "devkit"}),
    "program": ({"main.c": ""}, {"devkit": "devkit"}),
    "unbuilt": ({"main.c": "", "pod.yaml": POD}, {"desk": "devkit"}),
    "unbuilt-field": ({"main.c": "", "devices.yaml": "programNode: desk"}, {"desk": "devkit"}),
    "faulty": ({"devices.yaml": "devices: ["}, {"devkit": "devkit"}),
    "selected": ({"devices.yaml": LAMP % SELECTS}, {"cardputer": "cardputer"}),
    "named-and-selected": ({"devices.yaml": LAMP % f", nodeName: desk{SELECTS}"}, {"desk": "cardputer"}),
    "of-the-test": (
        {"devices.yaml": LAMP % ", nodeName: bed", "test.yaml": "hardware: xiao-s3\nsteps: [faulty]"},
        {"bed": "xiao-s3"},
    ),
    "page-and-flag": (
        {
            "devices.yaml": LAMP % "" + "node: bed\npage: {public: true, node: hall}",
            "rules.yaml": "flags: {away: {node: porch}}",
        },
        {"bed": "devkit", "hall": "devkit", "porch": "devkit"},
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_each_node_that_the_files_name_is_a_board(tmp_path, case):
    files, boards = CASES[case]
    assert DevCluster(write(tmp_path / "app", files), "", PodFlags(), Findings()).boards == boards


def test_the_option_node_replaces_the_nodes_of_the_files(tmp_path):
    folder = write(tmp_path / "app", CASES["page-and-flag"][0])
    assert DevCluster(folder, "", PodFlags(node="shed"), Findings()).boards == {"shed": "devkit"}


def test_an_unreadable_test_is_a_warning(tmp_path):
    folder, findings = write(tmp_path / "app", {"devices.yaml": LAMP % "", "test.yaml": "["}), Findings()
    assert DevCluster(folder, "", PodFlags(), findings).boards == {"devkit": "devkit"}
    assert "hardware and worker are not used" in str(*findings)


def test_a_name_that_no_node_can_have_is_refused(tmp_path):
    folder = write(tmp_path / "app", {"devices.yaml": LAMP % ", nodeName: --help"})
    with pytest.raises(UserError, match="names the node '--help'"):
        DevCluster(folder, "", PodFlags(), Findings())
