// Boards that crash soon after each start: after some crashes in a row one starts without pods, so that it
// can be reached.
#pragma once

#include <cstdint>
#include <string_view>

namespace kube32::node {

// The cause of the last reset.
enum class Reset : uint8_t { other, power_on, software, usb, panic, watchdog, brownout, flash };

std::string_view name_of(Reset reset);
bool is_crash(Reset reset);
// Whether to leave the USB bus briefly at boot. After a reset that leaves the power on, the host keeps a dead
// link until the device reconnects. A host that reset the chip over USB reopens the port at once instead.
bool needs_usb_reconnect(Reset reset);

// Lies in memory that a reset leaves as it is, and a power cut does not.
class SafeBoot {
  public:
    // At each start: whether it crashed before. Returns whether to start without pods.
    bool begin(bool has_crashed);
    // It has run for a while: crashes from before count no more.
    void settle() { crashes_ = 0; }
    uint32_t crashes() const { return crashes_; }
    // Before `begin`: whether the previous boot was a safe one.
    bool was_safe() const { return mark_ == known_safe; }

  private:
    static constexpr uint32_t known = 0x4B333253; // "K32S"
    static constexpr uint32_t known_safe = known + 1;
    uint32_t mark_;
    uint32_t crashes_;
};

} // namespace kube32::node
