"""The pin changes of a test in virtual time: reading, comparing, explaining and saving them."""
