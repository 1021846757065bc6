"""Decides whether a plan fits its nodes."""
