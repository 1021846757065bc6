"""The computer's end of the USB link, which carries a board's connections over its console."""
