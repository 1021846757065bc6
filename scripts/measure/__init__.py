"""Measures the conformance scenarios: the firmware lines that they execute, and the mutants that they report."""
