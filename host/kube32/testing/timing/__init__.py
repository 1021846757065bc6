"""How time passes in a test: as on the computer, or on a clock that jumps from timer to timer."""
