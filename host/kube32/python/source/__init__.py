"""Finds and loads a program's files and packages."""
