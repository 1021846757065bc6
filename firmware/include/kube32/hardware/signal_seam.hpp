// The part of the seam for SPI, LED strips and timed edges.
#pragma once

#include "kube32/base/bytes.hpp"
#include "kube32/hardware/edge_queue.hpp"
#include "kube32/hardware/strip_frame.hpp"

namespace kube32::hardware {

// The arguments of k32_spi_open.
struct SpiBus {
    int8_t sck, mosi, miso;
    uint8_t mode;
    uint32_t hz;
};

// All buses take turns on one controller, or on the CPU. Outside a turn their pins are GPIOs at idle levels.
class SpiPort {
  public:
    // The size of the controller's FIFO.
    using Chunk = std::array<uint32_t, 16>;
    // Starts a turn, and returns its clock rate.
    virtual uint32_t begin(const SpiBus &bus) = 0;
    // Sends the first bytes of the chunk and, if it `reads`, replaces them with the received ones. It blocks.
    virtual void exchange(const SpiBus &bus, Chunk &chunk, size_t bytes, bool reads) = 0;
    virtual void end(const SpiBus &bus) = 0;
};

// The one RMT transmitter with DMA, which all strips share. Outside a frame their pins are low outputs.
class StripOut {
  public:
    // Half of this lasts 640 us, for which the interrupt that refills it may be late.
    static constexpr size_t buffer_symbols = 1024;
    // K32_ERR_BUSY if infrared or 1-Wire has the transmitter. `close` stops driving this pin.
    virtual int32_t open(uint32_t pin) = 0;
    virtual void close() = 0;
    // On any pin. It blocks, so call it in a SlowJob only.
    virtual int32_t send(uint32_t pin, const StripFrame &frame) = 0;
};

class EdgeInputs {
  public:
    // A block for an EdgeQueue, to be released with `free`; null without memory.
    virtual void *allocate(size_t bytes) = 0;
    // Passes the pin's edges to the watch, until Pins::close_counter.
    virtual int32_t watch(EdgeQueue::Watch &watch) = 0;
    // A model has no interrupts, and records the edges up to now here.
    virtual void catch_up() {}
};

} // namespace kube32::hardware
