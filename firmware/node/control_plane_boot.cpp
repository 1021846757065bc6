// Runs the control plane with the stored settings, again after each failure.
#include "control_plane_boot.hpp"

#include "settings.hpp"

#include "kube32/base/words.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/net/serial_link.hpp"

#include <algorithm>

namespace kube32::node {

async::Task<void> serve_by_settings(async::Loop &loop, Options options, ServerOptions server,
                                    Machine &machine, Commands &commands, RunControlPlane run) {
    constexpr uint32_t poll_ms = 100;
    constexpr uint32_t retry_s = 30;
    read_identity(machine, options);
    const uint64_t least_bytes = pod_budget(machine).value_or(0);
    options.memory_bytes = std::max(options.memory_bytes, least_bytes);
    if (options.memory_floor_bytes != 0) {
        options.memory_floor_bytes = std::max(options.memory_floor_bytes, least_bytes);
    }
    server.plain_host = server.host;
    server.plain_port = plain_port(machine);
    server.names_itself = true;
    if (const net::SerialLink *link = net::SerialLink::current()) {
        server.host = options.ingress_host = usb_link::address;
        server.port = link->numbers().api;
        options.ingress_port = link->numbers().ingress;
        server.plain_port.reset();
        server.names_itself = false;
    }
    uint64_t retry_at_ms = 0;
    while (machine.stops() == 0 && !commands.is_restart_wanted()) {
        if (loop.now_ms() >= retry_at_ms) {
            const Error error = co_await run(options, server);
            if (error) {
                const std::string state = words(text::board::again, error.text(), retry_s);
                commands.note_state(state);
                machine.report(state);
                retry_at_ms = loop.now_ms() + retry_s * 1000;
            }
        }
        co_await loop.sleep(poll_ms);
    }
}

} // namespace kube32::node
