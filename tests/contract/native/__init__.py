"""Native code on the emulated Xtensa. k32core runs the checker on every module that it compiles."""
