"""Turns a project's folder into a value. Nothing here prints or contacts a cluster."""
