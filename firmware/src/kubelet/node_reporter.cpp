#include "node_reporter.hpp"

#include "kube32/async/wait_for.hpp"
#include "kube32/base/memory.hpp"
#include "kube32/base/node_log.hpp"
#include "kube32/base/pod_pool.hpp"
#include "kube32/base/request_frame.hpp"
#include "kube32/base/words.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages_backup.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/hardware/board.hpp"
#include "kube32/platform/steady_cluster.hpp"

namespace kube32::kubelet {

namespace {

constexpr uint32_t status_poll_ms = 500;
constexpr uint32_t status_retry_ms = 1000;

// After a change, a steady cluster also gets some reports at the usual period. They find the modules and the
// I2C parts of new pods. Only a report finds the end of a heap shortage.
uint32_t status_period_ms(uint64_t unchanged_ms) {
    const bool is_settled = platform::is_cluster_steady && unchanged_ms >= 3 * limits::node_status_ms &&
                            memory::has_free(memory::Work::queues, 0);
    return is_settled ? platform::stretched(limits::node_status_ms) : limits::node_status_ms;
}

} // namespace

bool NodeReporter::is_nearly_full() const {
    const uint64_t free = memory::pod_pool_bytes() != 0 ? memory::pod_pool_free_bytes() : node_.free_bytes();
    return free < limits::node_memory_pressure_bytes || registry_.waits_for_memory();
}

NodeNow NodeReporter::now() const {
    return {options_.port,
            departure_.has_begun(),
            node_.modules.images(),
            mops_,
            is_nearly_full() || !memory::has_free(memory::Work::queues, 0),
            states_.listing()};
}

// The report's large frame is allocated only once it has its turn.
async::Task<bool> NodeReporter::report_in_turn() {
    async::Slot slot(node_.api.writers);
    co_await node_.api.turn_of(slot);
    async::Task<bool> reporting = memory::for_request([&] { return report(slot); });
    const bool is_reported = co_await reporting;
    co_return is_reported;
}

// Patches the status if it has changed here, if the Node has changed on the server, or after the idle time.
// A Node takes about 2 KB, so it is released before the next request.
async::Task<bool> NodeReporter::report(async::Slot &slot) {
    const std::string path = client::path_of("v1", "", "nodes", options_.name);
    client::Answer answer = co_await node_.api.get(path);
    const bool is_new = answer.is(404);
    if (is_new) {
        answer = co_await node_.api.create(client::path_of("v1", "", "nodes", ""),
                                           node_object(nullptr, options_, now()));
    }
    if (is_new || answer.ok()) {
        note_creation(answer);
    }
    client::ObjectPtr before = std::move(answer.object);
    if (answer.ok() && before == nullptr) {
        const bool is_reported = co_await report_unread(path);
        co_return is_reported;
    }
    client::ObjectPtr labels;
    if (answer.ok()) {
        // The mark of a node that had left goes together with its cordon, which a patch of the status keeps.
        NodeNow status = now();
        const size_t hash = node_hash(options_, status);
        status.is_leaving = status.is_leaving || !registered.is_set();
        const bool is_outdated =
            former_mops_ > 0 && before->annotation(names::ann_interp_mops) == mops_text(former_mops_);
        if (registered.is_set() && before->has_annotation(names::ann_interp_mops) && !is_outdated) {
            status.mops = 0; // keeps a speed that a user has set
        }
        if (options_.hardware != nullptr && options_.hardware->has_layout()) {
            const JsonView found = (*before)["metadata"]["labels"];
            labels = client::Object::read(found ? found.json() : "{}");
        }
        const bool is_current = registered.is_set() && reported_.version != 0 && hash == reported_.hash &&
                                before->version() == reported_.version &&
                                node_.loop.now_ms() - reported_.time_ms < limits::node_status_idle_ms;
        std::string patch = is_current ? std::string() : node_object(before, options_, status);
        if (is_new || registered.is_set()) {
            before = nullptr;
        }
        if (!is_current) {
            reported_ = {hash, 0, node_.loop.now_ms()};
            if (before != nullptr) {
                answer =
                    co_await node_.api.tell("PATCH", path + "/status", client::patch_type, std::move(patch));
            } else {
                answer = co_await node_.api.patch(path + "/status", std::move(patch));
                reported_.version = answer.ok() && answer.object != nullptr ? answer.object->version() : 0;
                answer.object = nullptr;
            }
            reported_.hash = answer.ok() ? hash : 0;
        }
    }
    // After the status: whoever finds new firmware in the annotations finds there whether it is on trial.
    // What the node left behind when it stopped shows in the object from before.
    if (answer.ok() && before != nullptr) {
        std::string patch = node_object(std::exchange(before, nullptr), options_, now());
        answer = co_await node_.api.tell("PATCH", path, client::patch_type, std::move(patch));
    }
    if (answer.ok()) {
        registered.set();
    }
    slot.release(); // a scan may wait for its bus
    if (answer.ok() && labels != nullptr) {
        std::string patch = co_await options_.hardware->discover(labels->whole());
        if (!patch.empty()) { // the next scan repeats it if it fails
            co_await node_.api.tell("PATCH", path, client::patch_type, std::move(patch));
        }
    }
    co_return answer.ok();
}

// Logs each new cause of a refusal. The Lease reports a control plane that does not respond.
void NodeReporter::note_creation(const client::Answer &answer) {
    const bool is_refused = answer.status != 0 && !answer.ok();
    const std::string_view cause = is_refused ? answer.explained() : std::string_view();
    if (is_refused && cause != refusal_) {
        node_log::print(words(text::backup::register_failed, options_.name, cause));
    }
    refusal_ = cause;
}

// The Node did not fit in the heap. A strategic merge keeps the conditions of others, but this node's own
// lose their transition times.
async::Task<bool> NodeReporter::report_unread(const std::string &path) {
    const NodeNow status = now();
    const size_t hash = node_hash(options_, status);
    if (hash == reported_.hash && node_.loop.now_ms() - reported_.time_ms < limits::node_status_idle_ms) {
        co_return true;
    }
    std::string patch = node_object(nullptr, options_, status);
    client::Answer answer = co_await node_.api.tell(
        "PATCH", path + "/status", "application/strategic-merge-patch+json", std::move(patch));
    if (answer.ok() && !registered.is_set()) { // the labels and annotations, which name the running firmware
        patch = node_object(nullptr, options_, status);
        answer = co_await node_.api.tell("PATCH", path, client::patch_type, std::move(patch));
    }
    bool is_reported = answer.ok();
    if (is_reported && !registered.is_set()) {
        is_reported = co_await departure_.undo_unread();
    }
    if (is_reported) {
        registered.set();
    }
    reported_ = {is_reported ? hash : 0, 0, node_.loop.now_ms()};
    co_return is_reported;
}

async::Task<void> NodeReporter::keep(net::Server &server) {
    while (true) {
        has_changed_.clear();
        const bool was_full = is_nearly_full();
        const bool had_card = has_card(options_);
        const bool reported = co_await report_in_turn();
        if (reported) {
            states_.is_reported |= !has_changed_.is_set();
            tell_news();
            const uint32_t period_ms = status_period_ms(node_.loop.now_ms() - reported_.time_ms);
            co_await async::within(node_.loop, period_ms, changed(server, was_full, had_card));
        } else {
            co_await node_.loop.sleep(status_retry_ms);
        }
    }
}

// Returns when the status has changed. A pod that leaves a full board frees memory, and the scheduler sends
// nothing here until the Node shows that.
async::Task<void> NodeReporter::changed(net::Server &server, bool was_full, bool had_card) {
    while (!has_changed_.is_set() && has_card(options_) == had_card && is_nearly_full() == was_full) {
        co_await node_.loop.sleep(node_.loop.until_beat(status_poll_ms));
        if (!memory::has_free(memory::Work::grows, 0)) { // the reserve is worth more than a saved handshake
            server.close_spare();
        }
    }
}

// Records the outcome of an OTA update in one Event.
void NodeReporter::tell_news() {
    using News = FirmwareState::News;
    if (options_.firmware == nullptr || options_.firmware->state().news == News::none) {
        return;
    }
    const FirmwareState &state = options_.firmware->state();
    if (state.news == News::stays) {
        node_.events.tell_of_node(events::FirmwareUpdated, state.running.version,
                                  static_cast<unsigned long long>(limits::board_confirm_ms / 1000));
    } else {
        node_.events.tell_of_node(events::FirmwareRolledBack, state.failed.version, state.cause);
    }
    options_.firmware->was_told();
}

} // namespace kube32::kubelet
