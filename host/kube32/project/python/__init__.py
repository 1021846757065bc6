"""The commands' support for Python pods and Python Devices (docs/guide/python.md)."""
