// An open-drain line with a pull-up resistor, and the parts on it.
#pragma once

#include "i2c_parts.hpp"
#include "outputs.hpp"

namespace kube32::hardware::models {

class LineModel final : public Line {
  public:
    LineModel(Wires &wires, PulsesModel &pulses, Parts &parts)
        : wires_(wires), pulses_(pulses), parts_(parts) {}

    int32_t open(uint32_t pin, bool drives) override;
    void close() override;
    int32_t start(std::span<const uint16_t> durations, uint32_t idle_us) override;
    std::optional<std::span<const uint16_t>> recorded() override;

  private:
    void record_slots(std::span<WireSensor *const> sensors, std::span<const uint16_t> durations);

    Wires &wires_;
    PulsesModel &pulses_;
    Parts &parts_;
    uint32_t pin_ = 0;
    bool drives_ = false;
    DriverMemory memory_ = driver_memory(); // set while it is open
    std::vector<uint16_t> recorded_;
    std::optional<uint64_t> done_ns_;
};

} // namespace kube32::hardware::models
