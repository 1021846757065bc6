// The clock with which the caches read flash.
#pragma once

#include <optional>

namespace kube32::board {

// From the chip's registers. Only an ESP32-S3 reports it.
std::optional<unsigned> flash_clock_mhz();

} // namespace kube32::board
