"""kube32-build conformance: flashes a board, gives it a temporary cluster, and runs the scenarios."""
