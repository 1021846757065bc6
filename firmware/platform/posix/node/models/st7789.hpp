// A model of an ST7789V behind a 1.14-inch IPS glass that lies on its side.
#pragma once

#include "wires.hpp"

namespace kube32::hardware::models {

class St7789 final : public PanelBus {
  public:
    explicit St7789(Wires &wires) : wires_(wires) { memory_.fill(0x5A5A); }
    // What a viewer sees.
    uint16_t pixel(uint32_t x, uint32_t y) const;
    bool is_stuck = false; // a transfer never ends

    MutableBytes open(const Layout::Display &wiring, size_t band_bytes) override;
    int32_t command(uint8_t code, Bytes parameters) override;
    int32_t send_band(uint8_t code, size_t bytes) override;
    bool is_sending() override;

  private:
    static constexpr uint32_t sources = 240, gates = 320;
    bool accepts_commands();
    void store(Bytes pixels);

    Wires &wires_;
    DriverMemory driver_ = driver_memory();
    MutableBytes band_;
    Bytes sending_;
    uint32_t checksum_ = 0, polls_ = 0;

    std::array<uint16_t, sources * gates> memory_;
    std::array<uint32_t, 2> columns_{0, sources - 1}, rows_{0, gates - 1};
    uint8_t madctl_ = 0, lcmctrl_ = 0x2C, colmod_ = 0x66;
    bool is_on_ = false, is_inverted_ = false, is_little_endian_ = false;
    std::optional<uint64_t> awake_since_ms_;
};

} // namespace kube32::hardware::models
