"""The scenarios. Each module is an area of the report, and is found by its presence here."""
