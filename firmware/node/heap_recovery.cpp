#include "heap_recovery.hpp"

#include "kube32/base/shortage.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages_links.hpp"

namespace kube32::node {

namespace {

constexpr uint32_t shortage_poll_ms = 1000;
constexpr uint64_t lasting_shortage_ms = 30000;
// A later restart would interrupt outputs that have worked for long.
constexpr uint64_t recovery_window_ms = 600000;
// If so many restarts in a row have not helped, the board has too much work.
constexpr int64_t most_heap_restarts = 2;
constexpr std::string_view restarts_setting = "heap-restarts";

} // namespace

async::Task<void> recover_from_heap_shortage(async::Loop &loop, Machine &machine, Commands &commands) {
    const bool has_small_heap = limits::tls_full_records == 0;
    if (!has_small_heap) {
        co_return;
    }
    // Each boot clears the count, so only a series of these restarts adds up.
    const int64_t restarts = parse_integer(machine.setting(restarts_setting)).value_or(0);
    if (restarts != 0) {
        (void)machine.set(restarts_setting, "");
    }
    const uint64_t until_ms = loop.now_ms() + recovery_window_ms;
    while (memory::node_shortage.duration_ms() < lasting_shortage_ms) {
        if (loop.now_ms() >= until_ms) {
            co_return;
        }
        co_await loop.sleep(shortage_poll_ms);
    }
    if (restarts >= most_heap_restarts) {
        machine.report(text::links::heap_too_small.text);
        co_return;
    }
    // Without the count, the restarts would never end.
    if (const Error error = machine.set(restarts_setting, decimal(restarts + 1))) {
        machine.report(error.text());
        co_return;
    }
    machine.report(text::links::heap_restart.text);
    commands.want_restart();
}

} // namespace kube32::node
