# Fields and annotations that restrict access. Kube32 enforces each, or refuses it with one of these causes.
tls: "Ingresses are served only over plain HTTP; remove this field, and end TLS in a reverse proxy"
annotation: "Kube32 does not enforce this annotation; remove it, and restrict access in a reverse proxy or in the pod"
source_ranges: "a NodePort accepts every address; remove this field, and restrict access with a firewall"
probe: "WebAssembly pods have no commands or gRPC; use an httpGet or tcpSocket probe"
host_ip: "a host port listens on the node's own address, and cannot be limited to hostIP; remove this field"
mountable_secrets: "a pod can mount every Secret of its namespace; remove the annotation kubernetes.io/enforce-mountable-secrets from the ServiceAccount, and use separate namespaces"
pod_security: "the label pod-security.kubernetes.io/enforce of its namespace forbids the capability {capability}; remove the capability, or set the label to privileged"
single_pod: "a PVC that it mounts has the access mode ReadWriteOncePod, and pod {pod} already uses it"
