// Stand-ins for a machine's settings and its OTA slots.
#pragma once

#include "node/machine.hpp"
#include "node/slots.hpp"

#include "kube32/formats/sha256.hpp"

#include <map>

namespace kube32::tests {

class UpdateDesk : public node::Machine {
  public:
    std::string setting(std::string_view name) const override {
        const auto found = kept.find(std::string(name));
        return found == kept.end() ? std::string() : found->second;
    }
    Error set(std::string_view name, std::string_view value) override {
        if (is_full && !value.empty()) {
            return Error(ErrorKind::io, "No space left on device");
        }
        kept[std::string(name)] = value;
        return {};
    }
    std::string address(const net::Place &) const override { return {}; }
    kubelet::Facts facts(std::string_view) const override { return {}; }
    void is_ready(const node::Options &, uint16_t) override {}
    void tell(std::string_view) override {}
    int stops() const override { return 0; }

    std::map<std::string, std::string> kept;
    bool is_full = false;
};

// A machine with two slots. `reset` does what its bootloader would.
class TwoSlots : public node::Slots {
  public:
    std::string running() const override { return now == 0 ? "a" : "b"; }
    std::string other() const override { return now == 0 ? "b" : "a"; }
    uint64_t room() const override { return 1000; }
    std::string sha256() const override { return digest(slots[now]); }
    bool is_on_trial() const override { return on_trial; }
    std::string cause() const override { return crash; }
    bool fits(Bytes head, std::string &is_for) const override {
        is_for = head[0] == 'x' ? "another chip" : "";
        return head[0] == 'k';
    }
    Error open() override {
        slots[1 - now].clear();
        return {};
    }
    Error write(Bytes piece) override {
        slots[1 - now] += as_text(piece);
        return {};
    }
    Error close() override { return {}; }
    void drop() override { slots[1 - now].clear(); }
    Error choose() override {
        is_chosen = true;
        return {};
    }
    Error confirm() override {
        on_trial = false;
        return {};
    }
    void give_up() override {}

    void reset() {
        now = is_chosen || on_trial ? 1 - now : now;
        on_trial = is_chosen;
        is_chosen = false;
    }
    static std::string digest(const std::string &image) {
        Sha256 hash;
        hash.update(as_bytes(image));
        return hex(*hash.finish());
    }

    std::string slots[2] = {"k-one", ""};
    int now = 0;
    bool is_chosen = false;
    bool on_trial = false;
    std::string crash;
};

} // namespace kube32::tests
