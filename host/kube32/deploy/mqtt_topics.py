"""Refuses a Python program whose MQTT messages the control plane would drop, whatever its pod is granted."""

from contextlib import suppress

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.contract import NAMES
from kube32.contract.mqtt import WORDS
from kube32.deploy.plan import Plan
from kube32.formats.mqtt_filters import merged
from kube32.model.objects import annotation
from kube32.model.topics import entries_of
from kube32.mqtt.settings import data_of


async def check(cluster: Cluster, plan: Plan) -> None:
    """Raises UserError. It skips each check whose object the user may not read."""
    script = plan.program.script if plan.program else None
    if not (script and (published := script.program.needs.published)):
        return
    ceiling = None
    reserved = set()
    with suppress(ApiError):
        namespace = await cluster.client.get("Namespace", cluster.namespace)
        ceiling = annotation(namespace, NAMES.ann_mqtt_publish)
    with suppress(ApiError):
        secret = await cluster.client.find("Secret", WORDS["secret_name"], WORDS["secret_namespace"])
        prefix = data_of(secret or {}).get("discovery-prefix", WORDS["default_discovery_prefix"])
        reserved.add(prefix.partition("/")[0])
    commands = f"{WORDS['root']}/+/{cluster.namespace}/+/set"
    for topic, place in published.items():
        first = topic.partition("/")[0]
        is_own_topic = first == WORDS["root"] and not _overlaps(commands, topic)
        if is_own_topic or first in reserved or first.startswith("$"):
            raise place.error(
                f"the topic {topic} is reserved, so the cluster would not publish it; "
                "use another topic, or connect to the broker with umqtt",
                1,
            )
        if ceiling is not None and not any(_overlaps(grant, topic) for grant in entries_of(ceiling)):
            raise place.error(
                f"the annotation {NAMES.ann_mqtt_publish} of namespace {cluster.namespace} does not allow "
                f"the topic {topic}; use another topic, or add it there",
                1,
            )


def _overlaps(grant: str, topic: str) -> bool:
    """`topic` is a filter if the program computes it."""
    return merged(grant, topic) is not None
