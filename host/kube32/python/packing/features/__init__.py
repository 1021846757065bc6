"""The parts of MicroPython that a program gets only if its code uses them."""
