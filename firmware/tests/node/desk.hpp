// A machine whose settings are in memory.
#pragma once

#include "node/machine.hpp"

namespace kube32::tests {

class Desk : public node::Machine {
  public:
    std::string setting(std::string_view name) const override {
        const auto found = kept.find(std::string(name));
        return found == kept.end() ? std::string() : found->second;
    }
    Error set(std::string_view name, std::string_view value) override {
        if (name == unwritable) {
            return Error(ErrorKind::io, "the flash is full");
        }
        kept[std::string(name)] = value;
        return {};
    }
    std::string address(const net::Place &) const override { return {}; }
    kubelet::Facts facts(std::string_view command) const override {
        return command == "STATUS" ? kubelet::Facts{{"mac", "0a0b0c"}} : kubelet::Facts();
    }
    void is_ready(const node::Options &, uint16_t) override {}
    void tell(std::string_view) override {}
    int stops() const override { return 0; }

    std::map<std::string, std::string> kept;
    std::string unwritable;
};

// `body`: type, length, data.
inline std::string improv_packet(std::string_view body) {
    std::string made = "IMPROV\x01" + std::string(body);
    unsigned sum = 0;
    for (const char c : made) {
        sum += uint8_t(c);
    }
    return made + char(sum);
}

} // namespace kube32::tests
