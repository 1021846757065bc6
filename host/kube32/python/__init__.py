"""Python in pods: the MicroPython runtime, and the programs that it runs (docs/internals/python.md)."""
