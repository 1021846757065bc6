"""Counts the lines that a test's pods execute, outside their memory. `kube32.testing.coverage` reports them."""
