"""`kube32-cli check DIR`: the checks of `deploy` and `test`, without a cluster."""
