# How the core is compiled, in every build: for this machine, with a board's heap, for the emulated Xtensa, and in an
# ESP-IDF project, which includes this file and gives these lists to target_compile_options.

set(KUBE32_FLAGS -fno-exceptions -fno-rtti -fno-strict-aliasing -ffunction-sections -fdata-sections)

# No warning is an error in a user's build, because the next compiler finds new ones. Where the compiler is a pinned
# one, they are errors (KUBE32_STRICT, and scripts/compilers.py).
set(KUBE32_WARNINGS -Wall -Wextra -Wshadow)
set(KUBE32_STRICT -Werror=all -Wno-error=deprecated-declarations)
# In a chip's unity files these warnings are false, or depend on what the optimizer inlines. Host builds report the
# true ones.
set(KUBE32_UNITY_WARNINGS -Wno-shadow -Wno-subobject-linkage -Wno-maybe-uninitialized -Wno-error=array-bounds
  -Wno-error=restrict)

# The interpreter's loop: merged tails and shared jumps would undo its threaded dispatch.
set(KUBE32_INTERPRETER_FLAGS -O2 -fno-gcse -fno-crossjumping -fno-reorder-blocks-and-partition)
# On Xtensa: the loop's only volatile is a pointer on its own stack, which needs no barrier. Early scheduling
# makes handlers spill registers; renaming them lets the late scheduler hide the delay of loads instead.
set(KUBE32_INTERPRETER_XTENSA_FLAGS -mno-serialize-volatile -fno-schedule-insns -frename-registers)
