// The host functions that set up an I2C bus or a UART while its pod runs.
#pragma once

#include "drivers.hpp"

namespace kube32::hardware {

// The bus that a call sets up or releases; `bus_count` for any other call.
uint32_t rewired_bus(const Holding &held, const wasm::DeviceCall &call);
// k32_i2c_setup, k32_uart_setup and k32_bus_release. The result is as for Claim::call.
std::optional<int32_t> set_up_bus(Drivers &drivers, Holding &held, const wasm::DeviceCall &call,
                                  async::Task<int32_t> &rest);
// Gives buses their deployed wiring again, unless the holding is released first.
async::Task<void> restore_buses(Drivers &drivers, const Holding *holding, Bits buses);
// k32_uart_receive, while no byte is waiting.
async::Task<int32_t> receive_uart(async::Loop &loop, Serial &serial, uint32_t port, MutableBytes into,
                                  uint32_t timeout_ms);

} // namespace kube32::hardware
