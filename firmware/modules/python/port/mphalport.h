// MicroPython includes this file. The port needs no declarations beyond those in py/mphal.h.
