# Images in OCI registries.
awaiting_pull: "waiting for the control plane to pull {image}; a board cannot, and needs kube32-cli push or kube32-cli bridge"
