// Whether a container may take its memory (docs/internals/memory.md).
//
// A container that has run here keeps its place in the budget until it starts again, also across a restart
// of the node. So the order of starts does not decide who runs.
#include "container.hpp"

#include "pod.hpp"
#include "roster.hpp"
#include "settings.hpp"
#include "sockets/pool.hpp"
#include "words.hpp"

#include "kube32/base/pod_pool.hpp"
#include "kube32/hardware/board.hpp"

#include <algorithm>

namespace kube32::kubelet {

// A translation uses the free part of the pool, so after a boot all modules are loaded before the pool fills.
// Pods with hardware and early pods do not wait, and nobody waits long for a download.
async::Task<void> Container::wait_for_translations() {
    constexpr uint32_t poll_ms = 10;
    const uint64_t until_ms = node_.loop.now_ms() + limits::module_preload_ms;
    const bool is_urgent = pod_.claim() != nullptr || pod_.is_early;
    while (memory::pod_pool_bytes() != 0 && !is_urgent && node_.roster != nullptr &&
           node_.roster->is_translating() && node_.loop.now_ms() < until_ms && !pod_.is_stopping()) {
        co_await node_.loop.sleep(poll_ms);
    }
}

Container::Precedence Container::precedence() const {
    const bool has_hardware = !hardware::request_of(pod_.pod()->whole()).empty();
    if (has_run_ || is_kept_) {
        return has_hardware ? Precedence::has_run_with_hardware : Precedence::has_run;
    }
    // One that lacks its pins, its module or its configuration holds no memory meanwhile.
    const bool is_blocked = !record_.waiting.empty() && record_.waiting != text::reasons::no_memory.text &&
                            record_.waiting != text::reasons::container_creating.text;
    return has_hardware && !is_blocked ? Precedence::has_hardware : Precedence::none;
}

// Every start asks this of every container, and `precedence` parses the pod's hardware request.
bool Container::outranks(Precedence other) const {
    const Precedence most =
        has_run_ || is_kept_ ? Precedence::has_run_with_hardware : Precedence::has_hardware;
    return most > other && precedence() > other;
}

uint64_t Container::promised_bytes() const {
    if (run_ != nullptr || is_charged_ || over_.is_set()) {
        return 0;
    }
    Obstacle ignored;
    const uint64_t memory_bytes =
        reserved_bytes_ ? *reserved_bytes_
                        : settings_of(*pod_.pod(), spec(), ignored).memory_limit.value_or(wasm::page_bytes);
    const uint64_t bytes = memory_bytes + SocketShare::of(spec()).bytes();
    // One that no longer fits at all must not keep the others from starting.
    return memory::admits_pod(bytes, memory::pod_pool_bytes(), 0) ? memory::charge_of(bytes) : 0;
}

bool Container::is_owed_memory() const {
    const uint64_t bytes = promised_bytes();
    const bool has_place = bytes != 0 && bytes <= memory::pod_pool_free_bytes() && !socket_shortage();
    return precedence() >= Precedence::has_run && has_place;
}

Obstacle Container::socket_shortage() const {
    return node_.sockets != nullptr ? node_.sockets->shortage(SocketShare::of(spec())) : Obstacle();
}

Obstacle Container::memory_obstacle(const wasm::Module &module, std::optional<uint64_t> limit) {
    const auto lacks = [](uint64_t free, uint64_t needed) {
        return Obstacle{Obstacle::Kind::memory, words(text::statuses::no_memory, free, needed), false, {}};
    };
    if (Obstacle obstacle = socket_shortage()) {
        return obstacle;
    }
    if (memory::pod_pool_bytes() == 0) {
        const uint64_t wanted = uint64_t(module.memory.minimum) * wasm::page_bytes;
        const uint64_t needed = std::min(limit.value_or(wanted), wanted);
        return needed > node_.free_bytes() ? lacks(node_.free_bytes(), needed) : Obstacle();
    }
    wasm::MemoryPlan plan;
    if (wasm::plan_memory(module, limit, plan)) {
        return {}; // the start reports why the module is refused
    }
    reserved_bytes_ = plan.reserved_bytes;
    const uint64_t free = memory::pod_pool_free_bytes();
    uint64_t promised = node_.roster != nullptr ? node_.roster->promised_bytes(precedence()) : 0;
    if (node_.roster != nullptr && precedence() < Precedence::has_run) {
        promised += node_.roster->object_charge();
    }
    const uint64_t bytes = plan.reserved_bytes + SocketShare::of(spec()).bytes();
    if (!memory::admits_pod(bytes, free, promised)) {
        return lacks(free - std::min(free, promised), memory::charge_of(bytes));
    }
    if (node_.roster != nullptr) {
        node_.roster->expect_containers(pod_.waits_for_memory() ? 1 : 0);
    }
    return {};
}

} // namespace kube32::kubelet
