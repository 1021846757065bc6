"""Differential tests: the firmware's interpreter against wasmtime."""
