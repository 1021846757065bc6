// Watches a board from its main task: starts the network, recovers a silent link, and detects a hung node.
#pragma once

#include "link.hpp"
#include "network.hpp"
#include "safe_boot.hpp"

#include <atomic>
#include <optional>
#include <utility>

namespace kube32::node {

class Supervisor {
  public:
    class System {
      public:
        virtual ~System() = default;
        virtual uint64_t uptime_ms() const = 0;
        virtual void log(std::string_view line) = 0;
        // The stored result of `NetworkDriver::access_point`, or empty.
        virtual std::string last_access_point() const { return {}; }
        virtual void store_access_point(std::string_view /*access_point*/) {}
        // The node's task does not respond. On a chip this does not return.
        virtual void abort() = 0;
    };

    Supervisor(System &system, Network &network, SafeBoot &boot, Reset reset)
        : system_(system), network_(network), boot_(boot),
          may_start_early_(!is_crash(reset) && !boot.was_safe()), is_safe_(boot.begin(is_crash(reset))) {}

    // Called after each `pause_ms`. It blocks while the network driver does.
    void tick();
    // Short until the network has started, because the boot waits for that.
    uint32_t pause_ms() const { return has_started_network_ || is_safe_ ? 1000 : 20; }

    // --- the node's task

    // The radio does not start between these calls. Together with a lit strip, it could overload the supply.
    void hold_network() { is_network_held_ = true; }
    void release_network() { is_network_held_ = false; }
    // Its loop is running, so the console answers.
    void heartbeat();
    // It has a control plane, which last answered at this uptime; 0: not yet.
    void heard(uint64_t ms);
    // It is the control plane, and last had a request from the network at this uptime. From now on only such
    // requests and the gateway prove the link: its own kubelet needs no network.
    void served(uint64_t ms);
    // Its current address, if any. The cluster knows the first one, so a change needs a restart.
    void note_address(const std::string &address);

    // See Machine::claim_early_start. After a crash or a safe boot the radio starts first, because it may be
    // the cause, and each further reset would switch the outputs again.
    bool claim_early_start() { return std::exchange(may_start_early_, false); }

    // This boot follows repeated crashes: no pods run, and the radio starts late.
    bool is_safe_boot() const { return is_safe_; }
    // The network driver has taken its memory, so pods may take theirs.
    bool has_started_network() const { return has_started_network_; }
    // The node should save its pods and restart the board.
    bool wants_restart() const { return wants_restart_; }

  private:
    void note_traffic(uint64_t ms);
    uint64_t last_traffic_ms(uint64_t now_ms);
    void recover_link();
    void roam();
    void note_access_point();

    System &system_;
    Network &network_;
    SafeBoot &boot_;
    bool may_start_early_; // used by the node's task
    const bool is_safe_;

    // Of the node's task.
    std::string address_;

    Link link_;
    bool was_up_ = false;
    uint8_t stored_access_points_ = 0; // in this boot
    uint64_t down_ms_ = 0;             // when the network last had no address
    uint64_t probed_ms_ = 0;
    uint64_t gateway_heard_ms_ = 0;
    std::optional<uint64_t> driver_restarted_ms_;
    uint32_t failed_restarts_ = 0; // in a row, after which the network was still down

    // In seconds, because a chip has no lock-free 64-bit atomics.
    std::atomic<uint32_t> heartbeat_s_ = 0;
    std::atomic<uint32_t> heard_s_ = 0;
    std::atomic<bool> is_control_plane_ = false;
    std::atomic<bool> has_console_ = false;
    std::atomic<bool> is_network_held_ = false;
    std::atomic<bool> has_control_plane_ = false;
    std::atomic<bool> has_started_network_ = false;
    std::atomic<bool> wants_restart_ = false;
};

} // namespace kube32::node
