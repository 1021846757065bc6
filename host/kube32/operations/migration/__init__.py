"""Moves, saves and restores pods, and describes snapshot files."""
