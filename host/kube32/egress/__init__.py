"""Calls from pods to hosts outside the cluster, and the NetworkPolicy rules for all their calls."""
