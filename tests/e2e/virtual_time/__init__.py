"""`kube32-cli test` with the steps advance and stays."""
