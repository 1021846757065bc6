// The handler of each op and superinstruction, as HANDLE(label, statements). For interpreter.cpp alone.
#define AT(label) HANDLE(label, RUN(label))
#define NONE
#include "interpreter_rows.inc"

#define K32_SEQUENCE(a, b, c, d) HANDLE(JOINED(a, b, c, d), RUN(a) RUN(b) RUN(c) RUN(d))
#include "sequences.inc"
#undef HANDLE
