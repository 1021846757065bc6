// Compiles MicroPython's pools of interned strings so that they grow in small steps.
#undef IS_PORT_FILE // other files of the port replace some of its functions
#include "py/gc.h"
#include "py/runtime.h"

// MicroPython doubles the size with each pool. With this option it passes that size through MAX.
#define MICROPY_QSTR_EXTRA_POOL mp_qstr_const_pool
#pragma push_macro("MAX")
#undef MAX
#define MAX(least, doubled) (48 + (QSTR_TOTAL() - MP_QSTRnumber_of) / 8)
#include "py/qstr.c"
#pragma pop_macro("MAX")
