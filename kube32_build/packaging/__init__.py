"""Builds a release: the wheel and the container image."""
