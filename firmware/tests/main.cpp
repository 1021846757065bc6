// The program of the unit tests.
#define DOCTEST_CONFIG_IMPLEMENT
#include "testing.hpp"

#include "kube32/platform/heap.hpp"

#include <cstdio>

int main(int argc, char **argv) {
    doctest::Context context(argc, argv);
    const auto skip = [&context](const char *suite) {
        context.addFilter("test-suite-exclude", suite);
        std::printf("Skipped: %s\n", suite);
    };
    const kube32::heap::Use use = kube32::heap::use(); // the context has allocated by now
    if (use.allocated == 0) {
        skip(kube32::tests::needs_counted_heap);
    }
    if (use.largest_gap == 0) {
        skip(kube32::tests::needs_board_heap);
    }
    return context.run();
}
