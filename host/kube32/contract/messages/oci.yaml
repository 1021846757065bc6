# Images in OCI registries.
awaiting_pull: "waiting for the control plane to pull {image}; if the control plane is a board, use kube32-cli push or kube32-cli bridge"
