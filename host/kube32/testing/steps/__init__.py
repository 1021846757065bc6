"""The steps of a test. Each module has one step's reader, check, run and support on a cable."""
