"""Estimates the heap that a program needs."""
