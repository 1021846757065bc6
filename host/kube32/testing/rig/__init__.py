"""What the steps of a test operate on: one cluster, with its inputs, its Devices and its record."""
