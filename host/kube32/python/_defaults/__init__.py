"""What the rows of contract/release_defaults.yaml change in a Python program."""
