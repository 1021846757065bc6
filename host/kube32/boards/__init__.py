"""Board files, partition tables, and what fits on a board."""
