// From the first instruction to main and to the end: constructors, arguments, the stack's mark, the count at
// the end.
#include "semihosting.hpp"

#include <cstddef>
#include <cstdlib>
#include <cstring>

extern "C" {
int semihosting(int number, int a, int b, int c, int *error);
int main(int argc, char **argv);
using Constructor = void (*)();
extern Constructor constructors_start[];
extern Constructor constructors_end[];
extern volatile uint32_t stack_bottom[];         // memory.ld
extern volatile uint32_t emulation_instructions; // start.S
[[noreturn]] void begin();
}

namespace kube32::platform {

int host_error = 0;

namespace {

// The program's name when it is to say at its end how many instructions ran
// (kube32_build/compile/emulate.py).
constexpr char counting_name[] = "k32core:count";
bool counting = false;

// The lowest words of the stack; they are still there at the end unless it was too small.
constexpr uint32_t stack_mark = 0x4B33325A;
constexpr size_t marked_words = 4;

void mark_stack() {
    for (size_t i = 0; i < marked_words; i++) {
        stack_bottom[i] = stack_mark;
    }
}

bool stack_held() {
    for (size_t i = 0; i < marked_words; i++) {
        if (stack_bottom[i] != stack_mark) {
            return false;
        }
    }
    return true;
}

void say_count(uint64_t count) {
    char digits[24];
    size_t at = sizeof digits;
    digits[--at] = 0;
    digits[--at] = '\n';
    do {
        digits[--at] = char('0' + count % 10);
        count /= 10;
    } while (count != 0);
    say_error("instructions ");
    say_error(digits + at);
}

[[noreturn]] void leave(int code) {
    for (;;) {
        host_call(Call::exit, code);
    }
}

} // namespace

int host_call(Call call, int a, int b, int c) {
    return semihosting(static_cast<int>(call), a, b, c, &host_error);
}

uint64_t instructions() {
    static uint32_t last = 0;
    static uint64_t turns = 0;
    uint32_t now;
    asm volatile("rsr %0, ccount" : "=r"(now));
    turns += now < last ? uint64_t(1) << 32 : 0;
    last = now;
    static uint64_t emulation = 0;
    emulation += emulation_instructions;
    emulation_instructions = 0;
    // Without -icount, the emulation can take less time than its number of instructions says.
    static uint64_t latest = 0;
    const uint64_t all = (turns + now) * 25;
    if (all > latest + emulation) {
        latest = all - emulation;
    }
    return latest;
}

void say_error(const char *text) {
    host_call(Call::write, 2, int(text), int(std::strlen(text)));
}

void stop(int code) {
    if (counting) {
        say_count(instructions());
    }
    if (!stack_held()) {
        say_error("k32core: the stack was too small\n");
        code = exit_aborted;
    }
    leave(code);
}

void end_with(const char *what, const char *detail) {
    say_error("k32core: ");
    say_error(what);
    if (detail != nullptr) {
        say_error(": ");
        say_error(detail);
    }
    say_error("\n");
    stop(exit_aborted);
}

} // namespace kube32::platform

using namespace kube32::platform;

void begin() {
    mark_stack();
    for (Constructor *constructor = constructors_start; constructor < constructors_end; constructor++) {
        (*constructor)();
    }
    const int argc = host_call(Call::argc);
    auto *block = static_cast<char *>(std::malloc(size_t(host_call(Call::argv_bytes))));
    if (block == nullptr) {
        stop(exit_no_memory);
    }
    host_call(Call::argv, int(block)); // the pointers, then the texts
    auto **argv = reinterpret_cast<char **>(block);
    counting = argc > 0 && std::strcmp(argv[0], counting_name) == 0;
    stop(main(argc, argv));
}
