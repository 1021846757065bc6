// The supervisor's decisions.
#include "supervisor.hpp"

#include "kube32/base/time.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_links.hpp"
#include "kube32/generated/messages_roles.hpp"

#include <algorithm>

namespace kube32::node {

void Supervisor::heartbeat() {
    heartbeat_s_ = uint32_t(system_.uptime_ms() / 1000);
    has_console_ = true;
}

void Supervisor::heard(uint64_t ms) {
    if (!is_control_plane_) {
        note_traffic(ms);
    }
}

void Supervisor::served(uint64_t ms) {
    is_control_plane_ = true;
    note_traffic(ms);
}

void Supervisor::note_traffic(uint64_t ms) {
    heard_s_ = std::max(heard_s_.load(), uint32_t((ms + 999) / 1000));
    has_control_plane_ = true;
}

void Supervisor::note_address(const std::string &address) {
    if (address_.empty() || !has_control_plane_) {
        address_ = address;
    } else if (!address.empty() && address != address_) {
        wants_restart_ = true;
    }
}

void Supervisor::tick() {
    const uint64_t now_ms = system_.uptime_ms();
    const bool is_settled = now_ms >= limits::board_settled_ms;
    if (is_settled) {
        boot_.settle();
    }
    if (is_safe_ && now_ms >= limits::board_safe_ms) {
        wants_restart_ = true;
    }
    // Starting the radio may be what crashes the board, or what browns out its supply.
    const bool is_prepared = has_console_ && !is_network_held_;
    if (is_prepared && (!is_safe_ || is_settled || network_.was_reconfigured())) {
        if (!has_started_network_) {
            network_.try_first(system_.last_access_point());
        }
        network_.tick(now_ms);
        has_started_network_ = true;
        note_access_point();
        if (!is_safe_) { // a safe boot renews no Lease, and ends with a restart
            recover_link();
            roam();
        }
    }
    if (time_between(uint64_t(heartbeat_s_) * 1000, now_ms) >= limits::board_stuck_ms) {
        system_.abort();
    }
}

void Supervisor::note_access_point() {
    // A board that alternates between two access points must not wear its flash.
    constexpr uint8_t most_writes = 8;
    const bool is_up = network_.state() == Network::State::up;
    const bool has_connected = is_up && !was_up_;
    was_up_ = is_up;
    if (!has_connected || stored_access_points_ == most_writes) {
        return;
    }
    const std::string current = network_.access_point();
    if (!current.empty() && current != system_.last_access_point()) {
        system_.store_access_point(current);
        stored_access_points_++;
    }
}

void Supervisor::roam() {
    if (network_.should_roam(system_.uptime_ms())) {
        system_.log(text::links::roaming.text);
        network_.restart();
    }
}

// While the cluster is silent, the gateway's replies show that the link works.
uint64_t Supervisor::last_traffic_ms(uint64_t now_ms) {
    constexpr uint64_t probe_ms = limits::board_silence_ms / 5;
    const uint64_t heard_ms = uint64_t(heard_s_) * 1000;
    const bool probes = is_control_plane_ || (has_control_plane_ && network_.can_probe_gateway());
    if (probes && time_between(std::max(heard_ms, probed_ms_), now_ms) >= probe_ms) {
        probed_ms_ = now_ms;
        gateway_heard_ms_ = network_.probe_gateway() ? now_ms : gateway_heard_ms_;
    }
    return std::max(heard_ms, gateway_heard_ms_);
}

void Supervisor::recover_link() {
    const uint64_t now_ms = system_.uptime_ms();
    const uint64_t heard_ms = last_traffic_ms(now_ms);
    const Network::State state = network_.state();
    const bool is_up = state == Network::State::up;
    down_ms_ = is_up ? down_ms_ : now_ms;
    // A router may return just before the silence ends. Its DHCP lease was traffic too.
    if (is_up && time_between(down_ms_, now_ms) < limits::board_silence_ms / 2) {
        return;
    }
    const Link::Cure cure = link_.look(now_ms, heard_ms);
    if (cure == Link::Cure::none || !has_control_plane_ || wants_restart_ ||
        state == Network::State::unconfigured) {
        return;
    }
    const bool has_no_link = !is_up || network_.can_probe_gateway();
    if (cure != Link::Cure::rejoin && has_no_link && network_.request_full_power()) {
        system_.log(text::links::full_power.text);
        wants_restart_ = true;
        return;
    }
    // A new DHCP lease during this silence shows that the link works and the control plane is away. Pods may
    // still have clients, whom each restart interrupts.
    if (is_up && driver_restarted_ms_ && *driver_restarted_ms_ > heard_ms &&
        time_between(*driver_restarted_ms_, now_ms) < limits::board_recheck_ms) {
        return;
    }
    failed_restarts_ = is_up || driver_restarted_ms_ <= heard_ms ? 0 : failed_restarts_ + 1;
    // Only once per outage: the next boot has not heard its control plane.
    if (cure == Link::Cure::restart_board && failed_restarts_ >= limits::board_driver_restarts &&
        heard_ms != 0) {
        system_.log(text::board::silent_board.text);
        wants_restart_ = true;
        return;
    }
    system_.log(is_control_plane_ ? text::roles::silent_gateway.text : text::board::silent_driver.text);
    driver_restarted_ms_ = now_ms;
    network_.restart();
}

} // namespace kube32::node
