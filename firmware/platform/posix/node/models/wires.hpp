// A model of the ESP32-S3's pins and of what is wired to them.
//
// Every model here follows its part's data sheet, and records a warning where the part would misbehave.
#pragma once

#include "pin_history.hpp"

#include "kube32/hardware/seam.hpp"
#include "kube32/hardware/signal_seam.hpp"
#include "kube32/hardware/simulation.hpp"

#include <atomic>
#include <memory>
#include <set>
#include <vector>

namespace kube32::hardware::models {

class KeysModel;
class Parts;

// Heap that ESP-IDF's driver would take: an estimate, charged to the counted heap. Null without memory.
using DriverMemory = std::unique_ptr<void, void (*)(void *)>;
DriverMemory driver_memory(size_t bytes = 0);

class Wires final : public Pins, public Thermometer, public EdgeInputs {
  public:
    // Pulses that the user sends. `edges` counts those that the pin has seen, so it is odd during a pulse.
    struct Train {
        bool level = false;
        uint64_t count = 0, width_us = 0, period_us = 0, start_us = 0, edges = 0;
        std::vector<uint64_t> offsets_us{}; // of the edges in a period, if it is not one pulse of `width_us`
        int32_t trigger = -1;               // an output that restarts it each time it falls
        // The time of the next edge, or UINT64_MAX.
        uint64_t next_us() const;
    };
    struct Pin {
        PinMode mode = PinMode::input;
        bool latch = false;
        std::optional<uint32_t> duty; // of its PWM
        const char *peripheral = nullptr;
        std::optional<bool> outside; // the level that the user applies
        uint32_t reads = 0;          // since its mode was set
        uint64_t rose_ms = 0;        // when the chip last drove it from low to high
        Train train;
        std::optional<PulseCounter> counter;
        const EdgeQueue::Watch *watch = nullptr;
        bool watched_level = false;
        uint32_t selections = 0; // rises when an output falls or the mode changes
    };

    // What a meter would show at each pin: 0 if the chip does not drive it, '0', '1', or 'p' for PWM.
    using Probes = std::array<std::atomic<char>, pin_count>;

    explicit Wires(const Layout &wiring);
    void warn(std::string_view text);
    // Routes a peripheral to a pin, or with nullptr takes it off.
    void attach(int32_t pin, const char *peripheral);
    bool drives_high(int32_t pin) const;
    // Nothing if it floats.
    std::optional<bool> level(uint32_t pin) const;
    void check_contention(uint32_t pin);
    // Applies the edges of all trains until now, in order and with exact times. Returns the present time.
    uint64_t advance();
    // Changes the level that the user applies between pulses, or starts a train.
    void drive(uint32_t pin, std::optional<bool> outside, const std::optional<Train> &train = {});

    void set_mode(uint32_t pin, PinMode mode) override;
    void set_pull(uint32_t pin, PinMode mode) override;
    void set_grounded(uint32_t pin, bool is_grounded) override;
    void write(uint32_t pin, bool level) override;
    bool read(uint32_t pin) override;
    void delay_us(uint32_t us) override { settled_us += us; }
    int32_t shift_in(uint32_t clock, uint32_t data, uint32_t bits, bool when_low) override;
    int32_t set_pwm(uint32_t output, uint32_t timer, uint32_t pin, uint32_t hz, uint32_t duty) override;
    void stop_pwm(uint32_t output, uint32_t pin) override;
    void force(uint32_t pin, bool level) override;
    int32_t open_counter(uint32_t unit, uint32_t pin, bool active, uint32_t min_us) override;
    void close_counter(uint32_t pin) override;
    PulseCount poll_counter(uint32_t unit, uint32_t pin) override;
    bool has_pending_edges(Bits among) override;
    int32_t open_adc(uint32_t channel) override;
    int32_t read_adc(uint32_t channel) override;
    int32_t read_millivolts(uint32_t channel) override;
    std::optional<int32_t> milli_degrees() override { return temperature; }

    void *allocate(size_t bytes) override { return std::malloc(bytes); }
    int32_t watch(EdgeQueue::Watch &watch) override;
    void catch_up() override { advance(); }

    const Layout &layout;
    std::array<Pin, pin_count> pins;
    std::array<int32_t, adc_channels> adc{};
    // A sine wave around each value of `adc`.
    struct Wave {
        int32_t amplitude = 0, hz = 0;
    };
    std::array<Wave, adc_channels> adc_waves{};
    int32_t temperature = abi::chip_milli_degrees;
    uint32_t settled_us = 0; // waited since an output last changed
    KeysModel *keys = nullptr;
    Parts *parts = nullptr;
    Probes *probes = nullptr; // an entry changes only when its pin is set
    PinHistory history;
    std::set<std::string> warnings;

  private:
    void check_drivable(uint32_t pin);
    void note_edge(uint32_t pin, uint64_t at_us);
    void note_fall(uint32_t pin);
    bool sense(uint32_t pin);
    void update_probe(uint32_t pin);

    Bits drivable_ = 0, analog_ = 0;
    Bits driven_ = 0; // the pins that have had a train
    struct PwmOutput {
        uint32_t pin = 0, timer = 0, hz = 0;
    };
    std::array<std::optional<PwmOutput>, pwm_outputs> pwm_outputs_;
    DriverMemory adc_memory_ = driver_memory(), interrupt_memory_ = driver_memory();
};

} // namespace kube32::hardware::models
