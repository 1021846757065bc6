// The boundary between the portable drivers and the platform: ESP-IDF on a chip, models of the parts on
// Linux. It carries levels and bytes and knows no part. Results are 0, a count, or an error of the pod ABI.
// Only I2cBus::transfer blocks. Closing what is not open does nothing.
#pragma once

#include "kube32/base/bytes.hpp"
#include "kube32/hardware/pulse_counter.hpp"
#include "kube32/hardware/requests.hpp"

namespace kube32::hardware {

class SlowCalls;
// In signal_seam.hpp.
class EdgeInputs;
class SpiPort;
class StripOut;

// The values of K32_GPIO_*.
enum class PinMode : uint8_t { input, output, pull_up, pull_down };

class Pins {
  public:
    virtual void set_mode(uint32_t pin, PinMode mode) = 0;
    // These two keep an input's interrupts. The first changes only its resistor; the second connects it to
    // ground, as a button does.
    virtual void set_pull(uint32_t pin, PinMode mode) = 0;
    virtual void set_grounded(uint32_t pin, bool is_grounded) = 0;
    // Sets the output latch, also of an input.
    virtual void write(uint32_t pin, bool level) = 0;
    virtual bool read(uint32_t pin) = 0;
    virtual void delay_us(uint32_t us) = 0;
    // As k32_shift_in.
    virtual int32_t shift_in(uint32_t clock, uint32_t data, uint32_t bits, bool when_low) = 0;
    // Gives `timer` the frequency and connects the output to it. All outputs of a timer have its frequency.
    virtual int32_t set_pwm(uint32_t output, uint32_t timer, uint32_t pin, uint32_t hz, uint32_t duty) = 0;
    virtual void stop_pwm(uint32_t output, uint32_t pin) = 0;
    // Gives an output a steady level, also one with PWM. It is the only function that another task may call.
    virtual void force(uint32_t pin, bool level) = 0;
    // Passes every edge of an input to a new PulseCounter. `unit` is less than `counter_units`.
    virtual int32_t open_counter(uint32_t unit, uint32_t pin, bool active, uint32_t min_us) = 0;
    virtual void close_counter(uint32_t pin) = 0;
    virtual PulseCount poll_counter(uint32_t unit, uint32_t pin) = 0;
    // Whether a model has edges to come on these pins, which it applies only when they are polled.
    virtual bool has_pending_edges(Bits) { return false; }
    virtual int32_t open_adc(uint32_t channel) = 0;
    virtual int32_t read_adc(uint32_t channel) = 0;
    // A calibrated reading.
    virtual int32_t read_millivolts(uint32_t channel) = 0;
};

class Thermometer {
  public:
    virtual std::optional<int32_t> milli_degrees() = 0;
};

class I2cBus {
  public:
    virtual int32_t open(uint32_t bus, const BusSettings &settings) = 0;
    virtual void close(uint32_t bus) = 0;
    // Writes, then reads after a repeated start; probes if both are empty. Call it in a SlowJob only.
    virtual int32_t transfer(uint32_t bus, uint8_t address, Bytes out, MutableBytes in) = 0;
};

class Serial {
  public:
    virtual int32_t open(uint32_t port, const BusSettings &settings) = 0;
    virtual void close(uint32_t port) = 0;
    // Takes what fits into the FIFO.
    virtual int32_t write(uint32_t port, Bytes data) = 0;
    virtual bool is_sending(uint32_t port) = 0;
    virtual int32_t read(uint32_t port, MutableBytes into) = 0;
    // The number of bytes that `read` can return.
    virtual int32_t waiting(uint32_t port) = 0;
    // Whether more than `buffer_bytes`, as given to `open`, have arrived and not been read, or
    // the chip has dropped input since the last call.
    virtual bool has_overflowed(uint32_t port, uint32_t buffer_bytes) = 0;
};

class Pulses {
  public:
    // A pulse is 1 to `longest` ticks, plus `high` for a mark.
    static constexpr uint16_t high = 0x8000, longest = 0x7FFF;
    virtual int32_t open(const InfraredSettings &settings, uint32_t ticks_per_second) = 0;
    virtual void close(uint32_t pin) = 0;
    // Copies an even number of pulses and starts to send them. The pin is low afterwards.
    virtual int32_t send(uint32_t pin, std::span<const uint16_t> pulses) = 0;
    virtual bool is_sending(uint32_t pin) = 0;
};

// One open-drain line at a time, whose edges are timed in microseconds.
class Line {
  public:
    static constexpr size_t most_sent = 64;
    // Takes an RMT receiver, and if it `drives` also a transmitter. Close it even if this fails.
    virtual int32_t open(uint32_t pin, bool drives) = 0;
    virtual void close() = 0;
    // Starts to record, then copies and sends pairs of a low and a high duration.
    virtual int32_t start(std::span<const uint16_t> durations, uint32_t idle_us) = 0;
    // The times between the edges, once no edge has followed the last one for `idle_us`.
    virtual std::optional<std::span<const uint16_t>> recorded() = 0;
};

// While `is_sending`, the band must not change and nothing else may be sent.
class PanelBus {
  public:
    // Returns the band, a DMA buffer of this size; empty on failure.
    virtual MutableBytes open(const Layout::Display &wiring, size_t band_bytes) = 0;
    virtual int32_t command(uint8_t code, Bytes parameters) = 0;
    // Starts a command whose data are the first bytes of the band.
    virtual int32_t send_band(uint8_t code, size_t bytes) = 0;
    virtual bool is_sending() = 0;
};

// Mono, 16 bits, Philips I2S.
class SampleOut {
  public:
    static constexpr uint32_t buffers = 6, buffer_samples = 256;
    virtual int32_t open(const Layout::Speaker &wiring, uint32_t rate) = 0;
    virtual void close() = 0;
    // Takes what fits into the buffers.
    virtual int32_t write(std::span<const int16_t> samples) = 0;
};

// What the layout does not need may be null.
struct Seam {
    Thermometer *thermometer = nullptr;
    Pins *pins = nullptr;
    I2cBus *i2c = nullptr;
    Serial *serial = nullptr;
    Pulses *pulses = nullptr;
    PanelBus *panel = nullptr;
    SampleOut *samples = nullptr;
    SlowCalls *slow = nullptr;
    Line *line = nullptr;
    SpiPort *spi = nullptr;
    StripOut *strip = nullptr;
    EdgeInputs *edges = nullptr;
};

} // namespace kube32::hardware
