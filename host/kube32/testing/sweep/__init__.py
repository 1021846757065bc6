"""The sweep of faults, which repeats a test with one fault at each moment that matters (docs/reference/faults.md)."""
