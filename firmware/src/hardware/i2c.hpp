// I2C transfers on the task for slow calls, also through a PCA9548A multiplexer.
#pragma once

#include "kube32/hardware/seam.hpp"
#include "kube32/hardware/slow_calls.hpp"

#include <bitset>

namespace kube32::hardware {

inline constexpr uint32_t first_i2c_address = i2c_device_rules[1].least,
                          last_i2c_address = i2c_device_rules[1].most;
using I2cAddresses = std::bitset<last_i2c_address + 1>;

class I2c {
  public:
    explicit I2c(const Seam &seam) : seam_(seam) {}
    // The size of `in`, or of `out` if nothing is read; or an error.
    async::Task<int32_t> transfer(I2cDevice device, Bytes out, MutableBytes in);
    // Writes pairs of register and value to a part on the internal bus; whether it took them all.
    async::Task<bool> configure(int8_t address, Bytes pairs);
    // Probes every address on the bus, or on the route's channel. False if a line is low or the bus is stuck.
    async::Task<bool> scan(I2cDevice route, BusSettings settings, I2cAddresses &found);

  private:
    class Job;
    class Transfer;
    class Scan;
    const Seam &seam_;
    // By bus: a multiplexer that may still have a channel selected, or 0. Only jobs use it.
    std::array<uint8_t, i2c_buses> open_mux_{};
};

} // namespace kube32::hardware
