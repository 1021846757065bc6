"""What hardware a board has, what a pod requests of it, and what it is granted."""
