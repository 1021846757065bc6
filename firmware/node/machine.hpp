// What the program of a node needs of the machine that it runs on, beside kube32/platform.
#pragma once

#include "network.hpp"
#include "options.hpp"

#include "kube32/base/node_log.hpp"
#include "kube32/kubelet/kubelet.hpp"

namespace kube32::node {

class Machine {
  public:
    virtual ~Machine() = default;
    // What the node was told on the console: short texts, which outlast restarts. Empty: not set.
    virtual std::string setting(std::string_view name) const = 0;
    virtual Error set(std::string_view name, std::string_view value) = 0;
    // The address that others reach it at, on the way to its control plane; empty without a network.
    virtual std::string address(const net::Place &control_plane) const = 0;
    // nullptr where an operating system manages the network.
    virtual Network *network() { return nullptr; }
    // What this machine adds to the answer to a console's command.
    virtual kubelet::Facts facts(std::string_view command) const = 0;
    // The node is Ready.
    virtual void is_ready(const Options &options, uint16_t port) = 0;
    virtual bool has_psram() const { return true; }
    // Whether its firmware has the control plane.
    virtual bool can_be_control_plane() const { return false; }
    // Whether it has the data that only a control plane reads (node/image_data.hpp).
    virtual bool has_image_data() { return true; }
    // Whether a control plane may start its outputs before its network. True at most once in a boot.
    virtual bool claim_early_start() { return false; }
    // The time, in seconds since 1970, for a machine that does not know it.
    virtual void set_clock(uint64_t) {}
    // When its control plane last answered, on the clock of `platform::boot_ms`; 0: not yet.
    virtual void heard(uint64_t) {}
    // A line for whoever looks after the machine.
    virtual void tell(std::string_view line) = 0;
    // The same, and keeps it in the node's log.
    void report(std::string_view line) {
        node_log::add(line);
        tell(line);
    }
    // How often it was asked to stop. The first time the node's pods go elsewhere; the second time nobody
    // wants to wait for that.
    virtual int stops() const = 0;
};

} // namespace kube32::node
