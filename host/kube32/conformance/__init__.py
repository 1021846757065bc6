"""`kube32-cli conformance`: runs the same scenarios against two clusters and compares the results."""
