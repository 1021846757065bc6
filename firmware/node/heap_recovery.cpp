#include "heap_recovery.hpp"

#include "kube32/formats/strings.hpp"
#include "kube32/generated/messages_links.hpp"

namespace kube32::node {

namespace {

constexpr uint32_t shortage_poll_ms = 1000;
constexpr uint64_t lasting_shortage_ms = 30000;
// A later restart interrupts outputs that have worked for long, so only failed connections justify it.
constexpr uint64_t recovery_window_ms = 600000;
constexpr uint64_t lasting_connection_shortage_ms = 180000;
// A join is retried after up to 30 s, and the attempt between two failed allocations may time out.
constexpr uint32_t longest_connection_retry_ms = 90000;
// If so many restarts in a row have not helped, the board has too much work.
constexpr int64_t most_heap_restarts = 2;
// A restart has helped if no lasting shortage follows within this time.
constexpr uint64_t recovered_ms = 3600000;
constexpr std::string_view restarts_setting = "heap-restarts";
constexpr std::string_view connection_restart =
    "the heap has long had no memory for a connection to the control plane: saving the pods and restarting";

} // namespace

HeapRecovery::HeapRecovery(Machine &machine, Commands &commands, const memory::Shortage *boot_shortage,
                           uint64_t now_ms)
    : machine_(machine), commands_(commands), boot_shortage_(boot_shortage),
      connection_shortage_(longest_connection_retry_ms), boot_ms_(now_ms), healthy_since_ms_(now_ms),
      restarts_(parse_integer(machine.setting(restarts_setting)).value_or(0)) {
    // Each boot clears the count, so only a series of these restarts adds up.
    if (restarts_ != 0) {
        (void)machine.set(restarts_setting, "");
    }
}

void HeapRecovery::check(uint64_t now_ms) {
    // A restart cannot bring the network back.
    const Network *network = machine_.network();
    if (network != nullptr && network->state() != Network::State::up) {
        connection_shortage_.end();
    }
    const bool is_boot_stuck = boot_shortage_ != nullptr && now_ms - boot_ms_ <= recovery_window_ms &&
                               boot_shortage_->duration_ms() >= lasting_shortage_ms;
    const bool cannot_connect = connection_shortage_.duration_ms() >= lasting_connection_shortage_ms;
    if (is_boot_stuck || cannot_connect) {
        healthy_since_ms_ = now_ms;
        if (!has_given_up_) {
            restart(is_boot_stuck ? text::links::heap_restart.text : connection_restart);
        }
    } else if (now_ms - healthy_since_ms_ >= recovered_ms) {
        restarts_ = 0;
        has_given_up_ = false;
    }
}

void HeapRecovery::restart(std::string_view reason) {
    if (restarts_ >= most_heap_restarts) {
        machine_.report(text::links::heap_too_small.text);
        has_given_up_ = true;
        return;
    }
    // Without the count, the restarts would never end.
    if (const Error error = machine_.set(restarts_setting, decimal(restarts_ + 1))) {
        machine_.report(error.text());
        has_given_up_ = true;
        return;
    }
    machine_.report(reason);
    commands_.want_restart();
}

async::Task<void> HeapRecovery::run(async::Loop &loop) {
    while (!commands_.is_restart_wanted()) {
        check(loop.now_ms());
        co_await loop.sleep(loop.until_beat(shortage_poll_ms));
    }
}

} // namespace kube32::node
