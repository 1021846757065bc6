"""For `kube32-cli test`: estimates the time that a pod's calls would take on a chip, by counting their operations."""
