"""Finds what a program needs and where it will fail, without running it."""
