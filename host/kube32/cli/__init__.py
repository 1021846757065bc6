"""kube32-cli: one module for each command, which reads its options and prints its results."""
