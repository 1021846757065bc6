# The sockets of pods: lines for the pod's log, and their causes.
failed:       "[kube32] the connection to {target} failed with error {error}: {cause}"
not_granted:  "it is not in the annotation kube32.io/connect; add it to connect: in devices.yaml"
reserved:     "sockets cannot reach the ports of Kube32, cluster IPs, broadcasts or multicast"
none_left:    "[kube32] all {count} sockets of the container are in use; raise sockets: in devices.yaml, or the resource kube32.io/sockets"
no_session:   "[kube32] the container has no free TLS session; it needs the resource kube32.io/tls-sessions"
undeclared:   "[kube32] the pod has not declared port {port}; add it to listen: in devices.yaml, or give it a hostPort"
# Why a container does not start.
port_in_use:  "host port {port} is in use on this node"
exhausted:    "the container requests {count} of {resource}, but the node has {free} left"
# Why a request gets no response from a pod's socket.
not_accepted: "the pod did not accept the connection in time"
no_response:  "the pod's socket sent no response in time"
bad_response: "the pod's socket sent no valid HTTP response"
# The control plane's refusal of a review.
not_own_pod:  "the pod is not on this node, or lacks the capability SOCKETS"
