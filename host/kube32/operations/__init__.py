"""Single operations on a running cluster, such as moving a pod or removing a node."""
