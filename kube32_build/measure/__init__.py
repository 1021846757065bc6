"""Measures the size and the stack use of a compiled firmware."""
