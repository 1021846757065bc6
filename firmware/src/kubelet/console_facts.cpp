// The answers to K32_CMD:STATUS, STORE, HEAP, POOL, TASKS and NET.
#include "console_facts.hpp"

#include "native_code.hpp"

#include "kube32/base/pod_pool.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/hardware/board.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/heap.hpp"

namespace kube32::kubelet {

namespace {

std::string number(uint64_t value) {
    std::string text;
    Field(static_cast<unsigned long long>(value)).append_to(text);
    return text;
}

// What a container does now, and the processor time that it has had.
std::string work_of(Container &container) {
    Run *run = container.run();
    if (run == nullptr) {
        return container.record().waiting.empty() ? "stopped" : container.record().waiting;
    }
    const std::string now = run->is_frozen()              ? "frozen"
                            : run->running_call().empty() ? "idle"
                                                          : std::string(run->running_call());
    return now + " " + number(run->processor_ns() / 1000000) + " ms";
}

// Whether a reset loses more than a graceful restart. A driver starts again after both, but only the latter
// saves a meter's last pulses.
bool has_unsaved_state(const PodWorker &pod) {
    const JsonView driver = (*pod.pod())["metadata"]["labels"][names::label_driver];
    return !driver || driver.is("pulse-meter");
}

} // namespace

Facts console_facts(std::string_view command, const Options &options, Registry &registry,
                    const Services &services, uint64_t uptime_ms) {
    Facts facts;
    const auto put = [&facts](std::string_view name, std::string value) {
        facts.emplace_back(name, std::move(value));
    };
    uint64_t used = 0, stateful = 0;
    for (const PodPtr &pod : registry.all()) {
        const uint64_t bytes = pod->memory_bytes();
        used += bytes;
        stateful += has_unsaved_state(*pod);
        if (command == "POOL") {
            put(pod->space() + "/" + pod->name(), number(bytes));
        } else if (command == "TASKS") {
            for (const auto &container : pod->containers()) {
                const std::string name = pod->space() + "/" + pod->name();
                put(pod->containers().size() == 1 ? name : name + "/" + container->name(),
                    work_of(*container));
            }
        }
    }
    if (command == "STATUS") {
        put("node", options.name);
        put("role", "worker");
        put("version", std::string(names::version));
        put("uptimeMs", number(uptime_ms));
        put("pods", number(registry.all().size()));
        put("statefulPods", number(stateful));
        put("tls", options.proof.empty() ? "on" : "off");
        if constexpr (wasm::native::is_available) {
            put(native_code::engine_fact, std::string(native_code::engine()));
        }
    } else if (command == "STORE") {
        put("journal", std::string(text::console::no_objects.text));
    } else if (command == "HEAP") {
        put("usedBytes", number(platform::heap_used()));
        if (const uint64_t largest = platform::heap_largest_free()) {
            put("largestFreeBytes", number(largest));
            put("freeBytes", number(platform::heap_free_bytes()));
            put("podPoolOccupiedBytes", number(memory::pod_pool_occupied_bytes()));
        }
        if (const heap::Use use = heap::use(); use.largest_gap != 0) { // a counted heap
            put("leastFreeBytes", number(use.least_free));
            put("largestUncheckedBytes", number(use.largest_unchecked));
        }
    } else if (command == "POOL") {
        put("usedBytes", number(used));
        put("capacityBytes", number(options.memory_bytes));
    } else if (command == "NET") {
        put("nodePorts", services.listeners().ports());
        put("requestsWaiting", number(services.forwarder().waiting()));
        put("requestsHeld", number(services.forwarder().held()));
    }
    return facts;
}

void describe_node(const Node &node, const Registry &registry, hardware::NodeStatus &status) {
    status.free_bytes = node.free_bytes();
    if (status.network.empty()) {
        status.network = node.facts.ip;
    }
    for (const PodPtr &pod : registry.all()) {
        const JsonView reported = (*pod->pod())["status"];
        const JsonView waiting = (*reported["containerStatuses"].begin())["state"]["waiting"]["reason"];
        status.pods.emplace_back(pod->name(), (waiting ? waiting : reported["phase"]).text());
    }
}

} // namespace kube32::kubelet
