"""kube32-build setup: takes a board from USB to a Ready node of the current cluster."""
