// k32node's end of the virtual time of `kube32-cli test`.
#pragma once

#include "kube32/async/loop.hpp"
#include "kube32/base/error.hpp"

namespace kube32::node {

// With KUBE32_TEST_CLOCK, it waits for the first turn, and the process follows the test's clock from then
// on. The process exits when the test has ended.
Error join_test_clock();

// Wakes idle pods when a test in real time shifts their wall clock.
async::Task<void> follow_shifted_clock(async::Loop &loop);

} // namespace kube32::node
