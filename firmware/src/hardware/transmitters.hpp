// What a peripheral shifts out while the loop continues: a WS2812's color, infrared frames and UART bytes.
#pragma once

#include "kube32/async/signal.hpp"
#include "kube32/hardware/seam.hpp"

namespace kube32::hardware {

class Led {
  public:
    Led(async::Loop &loop, Pulses *pulses, int8_t pin)
        : loop_(loop), pulses_(pulses), pin_(pin), turn_(loop) {}
    int32_t open();
    async::Task<int32_t> set(uint32_t rgb);
    uint32_t color() const { return color_; }

  private:
    async::Loop &loop_;
    Pulses *pulses_;
    const int8_t pin_;
    async::Turn turn_;
    uint32_t color_ = 0;
};

inline constexpr uint32_t infrared_ticks_per_second = 1000000;
// `durations` are 16-bit microseconds, a mark first. Returns their count.
async::Task<int32_t> send_infrared(async::Loop &loop, Pulses &pulses, uint32_t pin, Bytes durations);

async::Task<int32_t> write_uart(async::Loop &loop, Serial &serial, uint32_t port, Bytes data);
// What arrives within `uart_read_ms`.
async::Task<int32_t> read_uart(async::Loop &loop, Serial &serial, uint32_t port, MutableBytes into);

} // namespace kube32::hardware
