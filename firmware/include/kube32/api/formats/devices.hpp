// Readers of a Device's spec.
#pragma once

#include "kube32/json/value.hpp"

namespace kube32::api::devices {

inline constexpr char first_mux_address[] = "0x70";

// The drivers of the contract's devices.yaml, by name.
Value built_in_drivers();
// The driver's entry there; null for an own driver.
Value built_in_of(const Value &spec);
// The same with the defaults.
Value driver_of(const Value &device);
// Whether it is the pod of a Device with a user's driver. Only the Device controller deletes it, because its
// outputs must be turned off first.
bool is_own_driver(const Value &pod);
// The spec of the Service of the Device with this name.
Value service_spec(std::string_view name);
// spec.i2c with its defaults; null if the Device is not on a bus.
Value i2c_of(const Value &device);
// The environment variable of a pin or a setting: CONFIG_HEATER_C for heater-c.
std::string variable_name(const char *prefix, std::string_view key);

} // namespace kube32::api::devices
