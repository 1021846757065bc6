// The waveform of a WS2812 or SK6812 strip, as RMT symbols.
#pragma once

#include "kube32/generated/abi.hpp"
#include "kube32/generated/hardware.hpp"

#include <algorithm>

namespace kube32::hardware {

struct StripFrame {
    static constexpr uint32_t tick_ns = 50;

    const uint8_t *data = nullptr; // null for black
    uint32_t bytes = 0, flags = 0;

    // One for each bit, and a pause at both ends.
    size_t symbols() const { return 8 * size_t(bytes) + 2; }

    // Stores up to `most` symbols from `first` on, and returns their count. A symbol has two pulses of 16
    // bits: the ticks, and the level in the highest bit. The bench counts this function by its name.
    [[gnu::noinline]] size_t encode(size_t first, size_t most, uint32_t *into) const {
        const bool is_slow = (flags & abi::K32_STRIP_SLOW) != 0;
        const uint32_t period_ns = is_slow ? 2 * strip_bit_ns : strip_bit_ns;
        const uint32_t zero = symbol(zero_ns, period_ns);
        const uint32_t one = symbol(is_slow ? slow_one_ns : one_ns, period_ns);
        const size_t count = std::min(most, symbols() - first), bits = 8 * size_t(bytes);
        for (size_t i = 0; i < count; i++) {
            const size_t at = first + i - 1; // it wraps around for the first pause
            if (at >= bits) {
                into[i] = pause;
            } else {
                into[i] = data != nullptr && (data[at / 8] & 0x80 >> at % 8) != 0 ? one : zero;
            }
        }
        return count;
    }

  private:
    // Parts of both speeds accept this zero, so a slow black frame turns any strip off.
    static constexpr uint32_t zero_ns = 350, one_ns = 800, slow_one_ns = 1200;
    static constexpr uint32_t pause = 150000 / tick_ns * 0x10001; // newer parts latch after 280 us

    static constexpr uint32_t symbol(uint32_t high_ns, uint32_t period_ns) {
        return 0x8000 | high_ns / tick_ns | (period_ns - high_ns) / tick_ns << 16;
    }
};

} // namespace kube32::hardware
