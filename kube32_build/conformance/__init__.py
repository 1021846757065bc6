"""Flashes a spare board and gives it a temporary cluster, for kube32-build conformance and kube32-cli test --port."""
