// All models of one board, behind the seam.
#pragma once

#include "i2c_parts.hpp"
#include "keys.hpp"
#include "line.hpp"
#include "outputs.hpp"
#include "signals.hpp"
#include "st7789.hpp"

#include "kube32/async/tasks.hpp"
#include "kube32/hardware/slow_calls.hpp"

namespace kube32::hardware::models {

class SimulatedBoard final : public Simulation, I2cBus, SlowCalls {
  public:
    // The models themselves are outside the counted heap.
    static std::unique_ptr<SimulatedBoard> make(async::Loop &loop, const Layout &layout);
    Seam seam() {
        return {&wires, &wires, this,  &serial,   &pulses,   &panel,
                &audio, this,   &line, &signals_, &signals_, &wires};
    }

    bool level(uint32_t pin) override {
        wires.advance();
        return wires.level(pin).value_or(false);
    }
    void rewire(Bits outputs) override { signals_.rewire(outputs); }
    uint32_t led_color() override { return pulses.led_color(); }
    std::string_view default_scan() override { return parts.default_scan; }
    void describe(JsonText &state) override;
    void read_screen(uint32_t y, MutableBytes row) override;
    void type(uint32_t key, Bits modifiers) override { keys.type(key, modifiers); }
    bool is_typing() override { return keys.is_typing(); }
    async::Task<Error> set_input(std::string_view path, std::string_view body) override;
    Error remove_input(std::string_view path) override;

    Wires wires;
    KeysModel keys{wires};
    St7789 panel{wires};
    PulsesModel pulses{wires};
    AudioModel audio{wires};
    SerialModel serial{wires};
    Parts parts{wires.layout.free};
    LineModel line{wires, pulses, parts};

  private:
    SimulatedBoard(async::Loop &loop, const Layout &layout) : SlowCalls(loop), wires(layout), tasks_(loop) {
        wires.parts = &parts;
    }
    Error input(std::string_view path, std::string_view body);

    int32_t open(uint32_t bus, const BusSettings &settings) override;
    void close(uint32_t bus) override;
    int32_t transfer(uint32_t bus, uint8_t address, Bytes out, MutableBytes in) override;
    int32_t transfer_inside(uint8_t address, Bytes out, MutableBytes in);
    int32_t transfer_outside(uint8_t address, Bytes out, MutableBytes in);

    // A job runs at once, and is reported as finished after the time for which it would have blocked.
    void start(SlowJob &job) override;
    async::Task<void> finish_later();

    std::map<uint32_t, std::pair<BusSettings, DriverMemory>> buses_;
    DriverMemory task_memory_ = driver_memory();
    bool is_in_job_ = false;
    Bits busy_buses_ = 0;
    uint64_t blocked_us_ = 0;
    SignalsModel signals_{wires, pulses, blocked_us_};
    async::Tasks tasks_;
};

} // namespace kube32::hardware::models
