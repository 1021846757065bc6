"""Compiles the firmware for this computer, an emulated Xtensa, or a chip."""
