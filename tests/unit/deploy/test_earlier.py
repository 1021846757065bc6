"""deploy keeps what it was told before."""

from typing import Any

import pytest

from kube32.contract import NAMES
from kube32.deploy.earlier import remember
from kube32.model.objects import Obj
from kube32.project.manifests import PodFlags, new_pod

TOLD = PodFlags(env={"A": "1", "B": "x y"}, port=30080, topics="news", memory="64Ki")


def before() -> Obj:
    pod = new_pod("web")
    assert remember(pod, "web", TOLD, None) == (TOLD, "")
    return pod


def test_what_was_said_is_said_again() -> None:
    flags, said = remember(new_pod("web"), "web", PodFlags(env={"C": "3"}, tick="1s"), before())
    assert flags == PodFlags({"A": "1", "B": "x y", "C": "3"}, 30080, None, "news", "1s", "64Ki")
    assert said == "--env A=1 --env 'B=x y' --port 30080 --topics news --memory 64Ki"


def test_a_new_flag_counts_and_an_empty_one_takes_back() -> None:
    flags, said = remember(new_pod("web"), "web", PodFlags(topics="", port=80, memory="1Mi"), before())
    assert (flags.topics, flags.port, flags.memory) == ("", 80, "1Mi")
    assert "topics" not in said
    pod = new_pod("web")
    assert "port" not in remember(pod, "web", PodFlags(port=0), before())[1]
    remember(pod, "web", PodFlags(topics="", env={}), before())
    assert "topics" not in pod["metadata"]["annotations"][NAMES.ann_deployed_with]


def test_what_the_manifest_says_counts() -> None:
    pod = new_pod("web")
    pod["metadata"]["annotations"] = {NAMES.ann_topics: "weather"}
    pod["spec"]["containers"][0] |= {
        "env": [{"name": "A", "value": "2"}],
        "resources": {"limits": {"memory": "32Ki"}},
    }
    flags, _ = remember(pod, "web", PodFlags(), before())
    assert (flags.topics, flags.memory, flags.env) == (None, None, {"B": "x y"})


@pytest.mark.parametrize("noted", ["{", "[]", "null", '{"port": "80", "env": 3, "node": "a"}'])
def test_what_somebody_else_wrote_there_does_no_harm(noted: Any) -> None:
    pod = new_pod("web")
    pod["metadata"]["annotations"] = {NAMES.ann_deployed_with: noted}
    assert remember(new_pod("web"), "web", PodFlags(), pod) == (PodFlags(), "")
