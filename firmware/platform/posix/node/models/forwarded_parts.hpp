// Forwards transfers to the parts that a test in virtual time has written in Python. Such a part hides a
// scripted or built-in one at its place. As in hardware/forwarded_parts.py.
#pragma once

#include "kube32/base/bytes.hpp"

#include <functional>
#include <string>

namespace kube32::hardware::models {

// host/kube32/system/virtual_time/protocol.py defines `number` and `argument` for each bus.
class Forwarding {
  public:
    enum class Bus : uint16_t { i2c, spi, uart };
    struct Answer {
        int32_t error;
        uint32_t delay_ms;
    };

    virtual bool has_part(Bus bus, uint32_t number) const = 0;
    // Blocks until the part has answered.
    virtual Answer transfer(Bus bus, uint32_t number, uint32_t argument, Bytes out, MutableBytes in) = 0;

    std::string node; // the name of this one
    std::function<void(uint32_t port, std::string_view data)> receive_on_uart;

  protected:
    ~Forwarding() = default;
};

// Null outside a test in virtual time.
inline Forwarding *forwarding = nullptr;

inline bool is_forwarded(Forwarding::Bus bus, uint32_t number) {
    return forwarding != nullptr && forwarding->has_part(bus, number);
}

} // namespace kube32::hardware::models
