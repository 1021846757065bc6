"""The MQTT filters that deploy derives from the constant parts of computed topics."""

import pytest

from kube32.contract import NAMES
from kube32.project.manifests import PodFlags
from kube32.project.python import pods


def annotations_for(folder, code):
    source = f"from kube32 import mqtt\nBASE = 'home/' + input()\nfor room in input():\n    {code}"
    (folder / "app").mkdir()
    (folder / "app/main.py").write_text(source)
    return pods.planned(folder / "app", "", PodFlags()).main["spec"]["template"]["metadata"]["annotations"]


@pytest.mark.parametrize(
    ("topic", "grant"),
    [
        ("'home/' + room + '/alarm'", "home/+/alarm"),
        ("f'home/lamp-{room}/set'", "home/+/set"),
        ("b'home/%s/%02d/on' % (room, 1)", "home/+/+/on"),
        ("'home/{}/{name}'.format(room, name=room)", "home/+/#"),
        ("(BASE + '/state').encode()", "home/+/state"),
        ("'home/a,#,b/' + room + '/c'", "home/+/+/c"),
        ("room + '/alarm'", None),
        ("'home' + room", None),
        ("room", None),
    ],
)
def test_a_computed_topic_is_granted_only_below_a_constant_first_level(tmp_path, topic, grant):
    assert annotations_for(tmp_path, f"mqtt.publish({topic}, 1)").get(NAMES.ann_mqtt_publish) == grant


def test_a_computed_subscription_gets_its_topics_and_its_grant(tmp_path):
    annotations = annotations_for(tmp_path, "mqtt.subscribe('home/' + room + '/set')(print)")
    assert annotations[NAMES.ann_topics] == "mqtt.home/+/set"
    assert annotations[NAMES.ann_mqtt_subscribe] == "home/+/set"
