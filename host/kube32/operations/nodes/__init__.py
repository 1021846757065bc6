"""Joins and removes nodes, and reads their logs."""
