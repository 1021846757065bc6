"""Signs firmware on its way to a node without TLS, which takes no other (contract/kubelet.yaml, "join")."""

import orjson

from kube32.api.cluster import Cluster
from kube32.api.http import BodyCut
from kube32.api.status import unavailable
from kube32.contract import KUBELET, NAMES, text

_ANSWER_BYTES = 65536
# A board answers when all of an image is on its flash, and says nothing before. Long after a request for a pod would
# have failed, a board with a weak link still takes its image.
ANSWER_MS = 600_000


async def signed(cluster: Cluster, node: str, sha256: str) -> dict[str, str]:
    """Returns the header that proves the image with this digest; none for a node with TLS.

    Raises ApiFailure if the node does not answer.
    """
    if not cluster.credentials.proof_of(node):
        return {}
    stream = await cluster.kubelets.request(node, "GET", KUBELET["firmware"].path())
    try:
        facts = orjson.loads(await stream.read(_ANSWER_BYTES))
    except (BodyCut, orjson.JSONDecodeError) as error:
        raise unavailable(text.workloads.firmware_silent(node=node, cause=error), 1) from None
    challenge = str(facts.get("challenge", "")) if isinstance(facts, dict) else ""
    return {NAMES.header_signature: cluster.credentials.signature(node, challenge, sha256)}
