"""Renders the contract and a board's file into headers, type stubs and a firmware project."""
