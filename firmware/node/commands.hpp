// The lines of a node's serial console: `K32_CMD:` commands and their answers. Those that only ask are the
// same as on kube32-sim.
#pragma once

#include "improv.hpp"
#include "machine.hpp"

#include "kube32/base/interrupts.hpp"
#include "kube32/generated/names.hpp"
#include "role.hpp"

#include <string>

namespace kube32::net {
class LinkPort;
}

namespace kube32::node {

class Commands {
  public:
    explicit Commands(Machine &machine);

    // The answer to a line, without the end of its last line; empty for an empty line.
    std::string answer(std::string_view line);

    improv::Service &improv() { return improv_; }

    // Who is asked while the node is part of a cluster; nullptr before and after.
    void ask(const kubelet::Kubelet *kubelet) { kubelet_ = kubelet; }
    const kubelet::Kubelet *asked() const { return kubelet_; }
    // The same for the control plane, in that role.
    void note_control_plane(const ControlPlaneStatus *status) { control_plane_ = status; }
    const ControlPlaneStatus *control_plane() const { return control_plane_; }
    // A rollback could boot firmware that lacks the new role, so the role is fixed during a trial.
    void note_trial(bool is_on_trial) { is_on_trial_ = is_on_trial; }
    void note_name(std::string name) { name_ = std::move(name); }
    const std::string &name() const { return name_; }
    // What a console says first after a start, for programs that wait for the board.
    std::string greeting() const;
    // What the node does, or what keeps it from its work: as text, and as one of `names::console_*`.
    void note_state(std::string state, std::string_view reason = names::console_waiting) {
        state_ = std::move(state);
        reason_ = reason;
    }
    std::string state() const;
    // Whether the node has joined, has its network, and is not about to restart.
    bool is_ready() const { return reason() == names::console_ready; }
    // Whether the last attempt to join found the control plane of another cluster.
    bool is_wrong_cluster() const { return reason_ == names::console_wrong_cluster; }
    // It also begins the test that the settings call for.
    void note_hardware(hardware::Board *board);
    const hardware::Board *hardware() const { return hardware_; }
    // Whether the node is to start anew.
    bool is_restart_wanted() const { return restarts_; }
    void want_restart() {
        restarts_ = true;
        interrupts::raise(interrupts::stop);
    }
    // The same, but its pods go on elsewhere first: nobody knows yet how the next start will be.
    void want_departure() {
        departs_ = true;
        want_restart();
    }
    bool is_departure_wanted() const { return departs_; }

  private:
    Error store(std::string_view command, std::string_view value);
    std::string store_checked(std::string_view request);
    std::string_view reason() const;
    kubelet::Facts state_facts() const;
    std::string kubeconfig() const;
    bool is_control_plane() const;
    std::string facts_of(std::string_view command) const;

    Machine &machine_;
    improv::Service improv_;
    const kubelet::Kubelet *kubelet_ = nullptr;
    const ControlPlaneStatus *control_plane_ = nullptr;
    bool is_on_trial_ = false;
    hardware::Board *hardware_ = nullptr;
    std::string name_;
    std::string state_;
    std::string_view reason_ = names::console_waiting;
    bool restarts_ = false;
    bool departs_ = false;
};

// What has come from one terminal, line by line.
class ConsoleLines {
  public:
    // With a `port`, the frames of the USB link go there.
    explicit ConsoleLines(Commands &commands, net::LinkPort *port = nullptr)
        : commands_(commands), port_(port) {}
    // The answers to the lines that end in `data`.
    std::string feed(std::string_view data);

  private:
    bool is_text(char byte);

    Commands &commands_;
    net::LinkPort *port_;
    std::string pending_;
    bool is_skipping_ = false; // the rest of a line that is too long
};

} // namespace kube32::node
