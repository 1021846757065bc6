// Calls to the machine that emulates, the count of instructions, and the ways to end.
#pragma once

#include <cstdint>

namespace kube32::platform {

// As QEMU and the Xtensa simulator number them.
enum class Call : int {
    exit = 1,
    read = 3,
    write = 4,
    open = 5,
    close = 6,
    seek = 19,
    argc = 1000,
    argv_bytes,
    argv
};

// Exit codes that main does not choose; an exception of the processor ends with 100 + its cause (start.S).
constexpr int exit_no_memory = 3;
constexpr int exit_aborted = 134;

// The result; below zero it failed, and `host_error` has the host's errno.
int host_call(Call call, int a = 0, int b = 0, int c = 0);
extern int host_error;

// Instructions that have run when QEMU counts them (-icount shift=0): the processor's counter ticks once
// in 25. Without -icount it ticks 40 million times a second, and these are nanoseconds. To be asked at least
// once in 2^32 ticks. An instruction that start.S emulates counts as one, as on a chip.
uint64_t instructions();

// To standard error, without the heap.
void say_error(const char *text);

[[noreturn]] void stop(int code);
// Says why, then ends with `exit_aborted`.
[[noreturn]] void end_with(const char *what, const char *detail = nullptr);

} // namespace kube32::platform
