// MicroPython's configuration for a pod. Static data lies in each pod's memory, so every feature costs heap.
#include <alloca.h>
#include <stdint.h>

#define MICROPY_CONFIG_ROM_LEVEL MICROPY_CONFIG_ROM_LEVEL_EXTRA_FEATURES
#define MICROPY_ERROR_REPORTING MICROPY_ERROR_REPORTING_NORMAL
#define MICROPY_ROM_TEXT_COMPRESSION 1
#define MICROPY_ENABLE_SOURCE_LINE 1
#define MICROPY_ENABLE_EMERGENCY_EXCEPTION_BUF 1
#define MICROPY_EMERGENCY_EXCEPTION_BUF_SIZE 256
#define MICROPY_FLOAT_IMPL MICROPY_FLOAT_IMPL_FLOAT
#define MICROPY_LONGINT_IMPL MICROPY_LONGINT_IMPL_MPZ

// Python frames are data on their own stack, so the main program can be suspended between two bytecodes.
#define MICROPY_STACKLESS 1
#define MICROPY_ENABLE_PYSTACK 1
#define MICROPY_NLR_SETJMP 1
#define MICROPY_ENABLE_GC 1
#define MICROPY_STACK_CHECK 1
#define MICROPY_STACK_CHECK_MARGIN 1024
#define MICROPY_OPT_COMPUTED_GOTO 0 // a switch is one WebAssembly instruction
#define MICROPY_WRAP_MP_OBJ_GET_TYPE(name) __attribute__((noinline)) name
#define MICROPY_PYSTACK_ALIGN 4
#define MICROPY_OPT_MAP_LOOKUP_CACHE_SIZE 251 // names would use only half of an even number

// Programs arrive compiled. The same module compiles them, on the user's computer.
#define MICROPY_PERSISTENT_CODE_LOAD 1
#define MICROPY_PERSISTENT_CODE_SAVE 1
#define MICROPY_HAS_FILE_READER 1
#define MICROPY_ENABLE_EXTERNAL_IMPORT 1
#define MICROPY_ALLOC_PATH_MAX 96
#define MICROPY_ALLOC_PARSE_CHUNK_INIT 32

#define MICROPY_PY_ALL_INPLACE_SPECIAL_METHODS 1
#define MICROPY_PY_RE_MATCH_GROUPS 1
#define MICROPY_PY_RANDOM_SEED_INIT_FUNC pod_random()
#define MICROPY_PY_SYS_PLATFORM "kube32"
#define MICROPY_BANNER_MACHINE "kube32"
#define MICROPY_USE_INTERNAL_ERRNO 1
#define MICROPY_USE_INTERNAL_PRINTF 0

// The library in ../lib has these modules.
#define MICROPY_PY_OS 0
#define MICROPY_PY_SELECT 0
#define MICROPY_PY_TIME 0

#define MICROPY_ENABLE_FINALISER 0
#define MICROPY_ENABLE_SCHEDULER 0
#define MICROPY_HELPER_REPL 0
#define MICROPY_KBD_EXCEPTION 0
#define MICROPY_PY_BUILTINS_COMPLEX 0
#define MICROPY_PY_BUILTINS_EXECFILE 0
#define MICROPY_PY_BUILTINS_HELP 0
#define MICROPY_PY_BUILTINS_INPUT 0
#define MICROPY_PY_CMATH 0
#define MICROPY_PY_MICROPYTHON_MEM_INFO 0
#define MICROPY_PY_MICROPYTHON_RINGIO 0
#define MICROPY_OPT_MATH_FACTORIAL 0
#define MICROPY_OPT_MPZ_BITWISE 0
#define MICROPY_PY_PLATFORM 0
#define MICROPY_PY_SYS_PS1_PS2 0
#define MICROPY_PY_SYS_STDIO_BUFFER 0

#define MP_STATE_PORT MP_STATE_VM
#define MP_SSIZE_MAX INT32_MAX
typedef intptr_t mp_int_t;
typedef uintptr_t mp_uint_t;
typedef long mp_off_t;

uint32_t pod_random(void);

// The port replaces these functions.
#ifndef IS_PORT_FILE
#pragma weak mp_cstack_check
#pragma weak mp_decompress_rom_string
#pragma weak qstr_find_strn
#pragma weak qstr_hash
#pragma weak re1_5_recursiveloopprog
#endif
