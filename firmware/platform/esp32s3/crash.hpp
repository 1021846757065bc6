// Keeps the cause and the backtrace of a panic in RTC memory, for the next boot.
#pragma once

#include <string>

namespace kube32::board {

// The node's task, which runs all pods, is pinned to this core.
inline constexpr int node_core = 1;

// Panics, and records the backtrace of the named task of `node_core` instead of the caller's.
[[noreturn]] void abort_for_task(const char *task_name, const char *cause);
// Removes the record, and returns it as the line that `kube32-build decode` reads. Empty if there is none.
std::string take_crash();

} // namespace kube32::board
