"""Rewrites and compiles a program and its part of the library into one archive."""
