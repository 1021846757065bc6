// doctest without exceptions: what fails with REQUIRE ends the program.
#pragma once

#define DOCTEST_CONFIG_NO_EXCEPTIONS_BUT_WITH_ALL_ASSERTS
#include <doctest/doctest.h>

#include <cstdint>
#include <string>

namespace kube32::tests {

// Test suites that main.cpp skips in a build where they could check nothing. Each name is the reason.
inline constexpr const char *needs_counted_heap = "needs the counted heap which sanitizers replace";
inline constexpr const char *needs_board_heap = "needs the heap of a board's build";

// Numbers that follow from a seed (splitmix64).
class Random {
  public:
    explicit Random(uint64_t seed) : state_(seed) {}
    uint64_t below(uint64_t most) {
        uint64_t z = state_ += 0x9E3779B97F4A7C15u;
        z = (z ^ z >> 30) * 0xBF58476D1CE4E5B9u;
        z = (z ^ z >> 27) * 0x94D049BB133111EBu;
        return (z ^ z >> 31) % most;
    }
    std::string word(const char *letters, uint64_t count, uint64_t longest) {
        std::string text;
        for (uint64_t size = below(longest + 1); size > 0; size--) {
            text.push_back(letters[below(count)]);
        }
        return text;
    }

  private:
    uint64_t state_;
};

} // namespace kube32::tests
