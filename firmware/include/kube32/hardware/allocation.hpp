// Grants pins and buses: (board, grants in use, request) -> allocation, or the reason why not. Pure.
// The scheduler and the kubelet both use it. model/hardware/allocation.py is the same in Python.
#pragma once

#include "kube32/hardware/requests.hpp"

#include <span>

namespace kube32::hardware {

// What one pod holds.
struct Allocation {
    std::string owner;
    Bits pins = 0; // all of them, whatever their purpose
    Bits outputs = 0, inputs = 0, channels = 0, buses = 0;
    Bits counted = 0; // pins that the pod did not name
    std::array<BusSettings, bus_count> settings;
    std::optional<InfraredSettings> infrared;
    std::optional<I2cDevice> device;
    bool has_strips = false;
};

// `offer` is the Node's annotation kube32.io/hardware. Counted pins are the `preferred` ones, then the lowest
// free ones. The error has kind `refused` if the board could not grant the request even with no other pod.
Error allocate(std::string_view offer, std::span<const Allocation *const> held, const Request &request,
               Allocation &into, Bits preferred = 0);

// Whether the Node has that annotation.
bool describes_pins(JsonView node);

// For the scheduler: why the node cannot grant the request beside those of its pods; empty if it can.
std::string refusal(JsonView node, std::span<const Request> tenants, const Request &request);

// "1,2,5".
std::string list_of(Bits numbers);

} // namespace kube32::hardware
