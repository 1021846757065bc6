// Keeps the cause and the backtrace of a panic in RTC memory, for the next boot.
#pragma once

#include <string>

namespace kube32::board {

// Panics, and records the backtrace of the named task instead of the caller's.
[[noreturn]] void abort_for_task(const char *task_name, const char *cause);
// Removes the record, and returns it as the line that `kube32-build decode` reads. Empty if there is none.
std::string take_crash();

} // namespace kube32::board
