// The console's side of `kube32-cli test --port`: the setting TEST and the command LEASE.
#pragma once

#include "machine.hpp"

namespace kube32::node {

inline constexpr std::string_view test_setting = "test";

// Puts the board under a test lease if the setting is stored. Call it before any pod starts.
void begin_stored_test(const Machine &machine, hardware::Board &board);

// `value` is empty, "end", or the wall clock of pods in milliseconds.
Error lease_command(hardware::Board *board, std::string_view value, kubelet::Facts &report);

} // namespace kube32::node
