// KUBE32_ASSERT(condition) checks an invariant in every build for Linux or macOS, and so under the
// sanitizers. A chip does not evaluate the condition, which must have no side effects.
#pragma once

#if defined(__linux__) || defined(__APPLE__)

#include <cstdio>
#include <cstdlib>

namespace kube32 {

[[noreturn, gnu::cold]] inline void fail_assertion(const char *file, int line, const char *condition) {
    std::fprintf(stderr, "%s:%d: assertion failed: %s\n", file, line, condition);
    std::abort();
}

} // namespace kube32

#define KUBE32_ASSERT(condition)                                                                             \
    ((condition) ? void() : kube32::fail_assertion(__FILE__, __LINE__, #condition))

#else

#define KUBE32_ASSERT(condition) void(sizeof(condition))

#endif
