// Starts a control plane's own Devices and rules before its API server (docs/internals/firmware.md).
#include "roster.hpp"

#include "kube32/formats/strings.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/platform/system.hpp"

#include <algorithm>

namespace kube32::kubelet {

namespace {

constexpr uint32_t early_poll_ms = 20;
// For at most this long, work that the rules do not need waits for their first commands.
constexpr uint32_t rules_head_start_ms = 1500;

// 0 if the pod's module is not among the files.
uint64_t stored_module_bytes(const std::vector<platform::FolderEntry> &files, const client::Object &pod) {
    const std::string digest = pod.annotation(names::ann_wasm_sha256);
    for (const platform::FolderEntry &file : files) {
        if (before_first(file.name, '.') == digest) {
            return file.bytes;
        }
    }
    return 0;
}

void mark_awaited_drivers(const EarlyPod &rules, std::vector<EarlyPod> &pods) {
    for (EarlyPod &pod : pods) {
        const bool is_listed = std::ranges::find(rules.drivers, pod.object->name()) != rules.drivers.end();
        if (is_listed && pod.object->namespace_() == rules.object->namespace_()) {
            pod.is_awaited = true;
        }
    }
}

// Whether the pod neither serves nor has met an obstacle yet.
bool is_on_its_way(const PodPtr &pod) {
    if (pod == nullptr || pod->is_stopping() || pod->is_finished()) {
        return false;
    }
    const Run *run = pod->run();
    const bool serves = run != nullptr && run->has_begun() && !run->is_starting();
    const std::string &waiting = pod->containers().front()->record().waiting;
    return !serves && (waiting.empty() || waiting == text::reasons::container_creating.text);
}

bool is_before_first_commands(const PodPtr &pod) {
    if (!pod->is_early || pod->is_driver()) {
        return false;
    }
    const Run *run = pod->run();
    return is_on_its_way(pod) || (run != nullptr && !run->has_ended() && !run->has_caught_up());
}

} // namespace

void Roster::start_early(std::vector<EarlyPod> pods) {
    const std::vector<platform::FolderEntry> files = node_.modules.stored();
    std::vector<EarlyPod> taken;
    for (EarlyPod &early : pods) {
        const client::Object &object = *early.object;
        const auto is_here = [&](const std::string &name) {
            return registry_.find(object.namespace_(), name) != nullptr;
        };
        const uint64_t module_bytes = stored_module_bytes(files, object);
        const bool has_run_here = PodWorker::has_stored_spec(node_.folder, object.uid());
        if (module_bytes != 0 && has_run_here && std::ranges::all_of(early.drivers, is_here)) {
            const PodPtr pod = make_pod(early.object);
            pod->was_saved = pod->is_resumable();
            pod->is_early = true;
            put_offline(pod);
            early.has_large_module = module_bytes >= Modules::large_bytes;
            mark_awaited_drivers(early, taken);
            taken.push_back(std::move(early));
        }
    }
    is_loading_early_ = true;
    tasks_.spawn(load_early(std::move(taken)));
}

bool Roster::is_starting_early() const {
    const auto is_starting_driver = [](const PodPtr &pod) { return pod->is_driver() && is_on_its_way(pod); };
    return is_loading_early_ || std::ranges::any_of(registry_.all(), is_starting_driver);
}

// Pods share one core, and a Python driver takes half a second of it to start. So the small modules go first,
// then the large ones that rules wait for, and the others once the rules have acted.
async::Task<void> Roster::load_early(std::vector<EarlyPod> pods) {
    for (const EarlyPod &early : pods) {
        if (!early.has_large_module) {
            co_await preload_and_start(early);
        }
    }
    for (const EarlyPod &early : pods) {
        if (early.has_large_module && early.is_awaited) {
            co_await preload_and_start(early);
        }
    }
    co_await wait_for_early_rules();
    for (const EarlyPod &early : pods) {
        if (early.has_large_module && !early.is_awaited) {
            co_await preload_and_start(early);
        }
    }
    is_loading_early_ = false;
}

async::Task<void> Roster::preload_and_start(EarlyPod early) {
    const std::string digest = early.object->annotation(names::ann_wasm_sha256);
    const JsonView container = *(*early.object)["spec"]["containers"].begin();
    auto loading = node_.modules.preload(container["image"].text(), digest, node_.facts.card);
    co_await loading; // the pod's start reports a failure
    tasks_.spawn(start_after_inputs(std::move(early)));
}

async::Task<void> Roster::wait_for_early_rules() {
    const uint64_t until_ms = node_.loop.now_ms() + rules_head_start_ms;
    while (node_.loop.now_ms() < until_ms && std::ranges::any_of(registry_.all(), is_before_first_commands)) {
        co_await node_.loop.sleep(early_poll_ms);
    }
}

// Rules would lose their first commands to a driver that does not serve yet, and a missing clock would put
// them into their failsafe. The limits are those after which rules start in any other boot.
async::Task<void> Roster::start_after_inputs(EarlyPod early) {
    const std::string space = early.object->namespace_();
    const PodPtr pod = registry_.find(space, early.object->name());
    if (pod == nullptr || pod->uid() != early.object->uid()) {
        co_return; // it was deleted while the modules loaded
    }
    early.object = nullptr;
    const uint64_t began_ms = node_.loop.now_ms();
    const auto is_awaited = [&](const std::string &name) {
        return is_on_its_way(registry_.find(space, name));
    };
    while (true) {
        const uint64_t waited_ms = node_.loop.now_ms() - began_ms;
        const bool awaits_drivers =
            waited_ms < limits::module_preload_ms && std::ranges::any_of(early.drivers, is_awaited);
        const bool may_get_clock = waited_ms < limits::node_offline_start_ms && !has_resumed_;
        const bool awaits_clock = early.needs_clock && platform::unix_us() == 0 && may_get_clock;
        if (!awaits_drivers && !awaits_clock) {
            break;
        }
        co_await node_.loop.sleep(early_poll_ms);
    }
    if (!is_keeping_ && !pod->is_stopping()) {
        pod->start();
    }
}

} // namespace kube32::kubelet
