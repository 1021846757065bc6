// Improv Wi-Fi (improv-wifi.com): how a web page, such as one with ESP Web Tools, tells a board its network
// over USB. Its packets come among the lines of the console.
#pragma once

#include "machine.hpp"

namespace kube32::node {
class Commands;
}

namespace kube32::node::improv {

// Whether what has come of a line is the beginning of a packet. Its bytes may look like ends of lines.
bool begins(std::string_view pending);
bool is_whole(std::string_view pending);
// As ESP Web Tools spells it: "ESP32-S3" for the firmware kind "esp32s3-octal".
std::string chip_family(std::string_view firmware_kind);

// New credentials are tried first, and stored only if the board connects with them.
class Service {
  public:
    Service(Machine &machine, Commands &commands) : machine_(machine), commands_(commands) {}

    // The packets that answer a whole one.
    std::string answer(std::string_view packet);
    // Called regularly. The packets that report an attempt's result, once it has one.
    std::string poll(uint64_t now_ms);
    bool is_trying() const { return candidate_.has_value(); }

  private:
    std::string try_network(std::string_view data);
    std::string current_state();

    Machine &machine_;
    Commands &commands_;
    std::optional<WifiCredentials> candidate_;
    std::optional<uint64_t> deadline_ms_;
};

} // namespace kube32::node::improv
