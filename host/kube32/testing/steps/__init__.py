"""Runs the steps of a test: `runner` takes them in order, and each kind of step has a module."""
