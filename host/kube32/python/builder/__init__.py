"""Builds the runtime from MicroPython's source archive and firmware/modules/python, with Python and ziglang only."""
