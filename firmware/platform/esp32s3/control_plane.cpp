// Gives the portable control plane its partitions, its crypto task and its share of PSRAM.
#include "control_plane.hpp"

#include "files.hpp"
#include "heap.hpp"
#include "tasks.hpp"

#include "node/control_plane_boot.hpp"
#include "node/worker.hpp"

#include "kube32/base/words.hpp"
#include "kube32/generated/messages_roles.hpp"
#include "kube32/net/crypto_task.hpp"

namespace kube32::board {

namespace {

constexpr uint16_t ingress_port = 80;
constexpr uint32_t restart_poll_ms = 100;

void compute(void *task) {
    static_cast<net::CryptoTask *>(task)->run();
}

// The storage lives until the reset, because files stay in use until then.
async::Task<Result<node::ControlPlaneStorage *>> open_storage(async::Loop &loop, hardware::Card *card,
                                                              size_t &psram, node::Machine &machine) {
    auto flash = open_partitions();
    if (!flash) {
        co_return flash.take_error();
    }
    auto opened = co_await node::ControlPlaneStorage::open(loop, *flash->journal, *flash->modules, card,
                                                           psram, machine);
    if (!opened) {
        co_return opened.take_error();
    }
    node::ControlPlaneStorage *storage = opened->release();
    use_files(storage->files());
    if (Error error = node::has_changed_role(machine) ? node::forget_worker(machine, "") : Error()) {
        co_return error;
    }
    tell_heap("store");
    co_return storage;
}

} // namespace

void start_crypto_task() {
    static net::CryptoTask crypto;
    // At the supervisor's priority, so that a queue of handshakes starves neither it nor the network.
    start_task({"k32_crypto", crypto_stack_bytes, 1, 0, false}, compute, &crypto);
}

async::Task<void> serve_cluster(async::Loop &loop, node::Options options, node::Machine &machine,
                                node::Commands &commands, node::Supervisor &supervisor) {
    size_t psram = psram_bytes();
    const auto storage = co_await open_storage(loop, options.card, psram, machine);
    co_await node::recover_outputs(options);
    supervisor.release_network();
    if (!storage) {
        const std::string state = words(text::roles::unreadable, storage.error().text());
        commands.note_state(state, names::console_unreadable);
        machine.tell(state);
        while (!commands.is_restart_wanted()) {
            co_await loop.sleep(restart_poll_ms);
        }
        co_return;
    }
    node::ServerOptions server;
    server.psram_bytes = psram;
    node::size_own_node(options, server.psram_bytes);
    options.ingress_host = server.host;
    options.ingress_port = ingress_port;
    node::ControlPlane plane(loop, **storage, machine, commands);
    const node::RunControlPlane run = std::bind_front(&node::ControlPlane::run, &plane);
    co_await node::serve_by_settings(loop, std::move(options), std::move(server), machine, commands, run);
}

} // namespace kube32::board
