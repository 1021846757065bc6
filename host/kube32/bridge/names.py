"""The labels, annotations and namespaces that the bridge uses."""

from kube32.model.objects import Key, Obj, annotation, key_of

# The taint and label of the Node, and a label of every object that the bridge creates.
SITE = "kube32.io/site"
# Annotation of a Kubernetes pod: a node of the site, or node labels as KEY=VALUE,...
SITE_NODE = "kube32.io/site-node"
# Condition of a Kubernetes pod: it has a copy in the site. The message names the node.
IN_SITE = "kube32.io/InSite"
# Condition of a Kubernetes pod: a change could not be applied to its copy.
UPDATE_REFUSED = "kube32.io/UpdateRefused"

PREFIX = "bridge.kube32.io/"
# Label: the UID of the other cluster's kube-system namespace, which identifies that cluster.
PEER = f"{PREFIX}peer"
# Annotations of a copy: the UID of its Kubernetes pod, and the images and annotations that were copied.
UID = f"{PREFIX}uid"
SOURCE = f"{PREFIX}source"
# Annotation of a copy that a replacement pod has taken over: the name of that pod.
POD = f"{PREFIX}pod"
# Label of a copy that keeps running although Kubernetes has deleted the Node.
ORPHAN = f"{PREFIX}orphan"
# Label of a copy whose egress Kubernetes restricts, and the site's NetworkPolicy that selects it.
NO_EGRESS = f"{PREFIX}no-egress"
NO_EGRESS_POLICY = "kube32-bridge-no-egress"

COMPONENT = "kube32-bridge"
RUNTIME_CLASS = "kube32"
NAMESPACE_PREFIX = "k8s-"


def site_key(key: Key) -> Key:
    """Returns where a Kubernetes object's copy is. Separate namespaces keep it from the site's own objects."""
    return NAMESPACE_PREFIX + key[0], key[1]


def upstream_key(key: Key) -> Key:
    """The inverse of `site_key`."""
    return key[0].removeprefix(NAMESPACE_PREFIX), key[1]


def pod_key(copy: Obj) -> Key:
    """Returns the Kubernetes pod that a copy runs for."""
    namespace, name = upstream_key(key_of(copy))
    return namespace, annotation(copy, POD) or name
