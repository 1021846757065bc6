"""The record of a test: its pin changes, readings and log lines, and the code that judges and saves them."""
