// The RTC memory that ESP-IDF's linker script leaves free. Variables there would be stored in the image as
// zeros, and their addresses would differ between the two images of an OTA update.
#pragma once

#include <array>
#include <cstdint>
#include <span>

namespace kube32::board {

struct CrashRecord {
    uint32_t mark;
    std::array<uint8_t, 8> build; // the start of the ELF file's SHA-256
    std::array<char, 80> cause;
    std::array<uint32_t, 16> backtrace; // the innermost frame first; unused entries are 0
};

// This survives a reset, and is random after a power cut. Other versions read it, so only append to it.
struct Retained {
    uint32_t switches_mark;
    uint32_t next_disabled;
    CrashRecord crash;
    uint32_t native_activity; // see wasm::native::keep_activity_in
};

Retained &retained();
std::span<uint8_t> free_slow_rtc_memory();
std::span<uint8_t> free_fast_rtc_memory();

} // namespace kube32::board
