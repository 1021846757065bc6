// Replaces the floating-point conversions of newlib's small printf and scanf, which take 6 KB of flash. Only
// debug messages of the Wi-Fi driver have such formats.
#include <cstdarg>

// NOLINTBEGIN(bugprone-reserved-identifier): the linker sets the names

// Prints nothing, and skips the argument.
extern "C" int __wrap__printf_float(void *, void *, void *, void *, va_list *arguments) {
    (void)va_arg(*arguments, double); // NOLINT(clang-analyzer-valist.Uninitialized): printf has started it
    return 0;
}

extern "C" int __wrap__scanf_float(void *, void *, void *, va_list *) {
    constexpr int matching_failure = 1;
    return matching_failure;
}

// NOLINTEND(bugprone-reserved-identifier)
