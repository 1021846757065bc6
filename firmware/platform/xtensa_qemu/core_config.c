/* A shared object for the binutils and the compiler (GCC 13 and newer), which read what a core has from
   XTENSA_GNU_CONFIG: the core that QEMU calls de233_fpu, little-endian, windowed, with floating point. Built
   for the host by kube32_build/compile/toolchain.py. */
#include "core-isa.h"

#define XSHAL_USE_ABSOLUTE_LITERALS 0
#define XSHAL_HAVE_TEXT_SECTION_LITERALS 1
#ifndef XCHAL_HAVE_MMU
#define XCHAL_HAVE_MMU 0
#endif
#ifndef XCHAL_HAVE_FP_POSTINC
#define XCHAL_HAVE_FP_POSTINC 1
#endif
#undef XTHAL_ABI_WINDOWED
#define XTHAL_ABI_WINDOWED 0
#undef XTHAL_ABI_CALL0
#define XTHAL_ABI_CALL0 1
#undef XSHAL_ABI
#define XSHAL_ABI XTHAL_ABI_WINDOWED

#define XTENSA_CONFIG_DEFINITION
#include "xtensa-dynconfig.h"

XTENSA_CONFIG_INSTANCE_LIST;

/* GCC 13 and newer: memory accesses (bytes at once; exceptions when unaligned; done in hardware all the
   same), and macros to predefine, of which the core's sources need none. The header of binutils 2.40 does not
   know them. */
#ifndef XTENSA_CONFIG_V4_ENTRY_LIST
const int xtensa_config_v4[] = {XCHAL_DATA_WIDTH, XCHAL_UNALIGNED_LOAD_EXCEPTION,
                                XCHAL_UNALIGNED_STORE_EXCEPTION, XCHAL_UNALIGNED_LOAD_HW,
                                XCHAL_UNALIGNED_STORE_HW};
#endif
const char *const xtensa_config_strings[] = {0};
int plugin_is_GPL_compatible;
