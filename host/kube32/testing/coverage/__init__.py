"""Measures which lines of a project's C, C++ and Python its tests execute on the simulator, and writes LCOV."""
