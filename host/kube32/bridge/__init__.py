"""The bridge, which presents a Kube32 cluster (a site) to Kubernetes as one virtual node."""
