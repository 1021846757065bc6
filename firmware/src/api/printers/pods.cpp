// Table cells of Pods. Admission refuses sidecars, so every init container runs to completion.
#include "base.hpp"

namespace kube32::api::printers {
namespace {

std::string termination_reason(const Value &terminated) {
    if (const Value &reason = terminated["reason"]) {
        return cat(reason);
    }
    const Value &signal = terminated["signal"];
    return cat(signal ? "Signal:" : "ExitCode:", (signal ? signal : terminated["exitCode"]).integer());
}

// Why the first unfinished init container has not finished; "" once all have.
std::string init_reason(const Value &pod) {
    size_t finished = 0;
    for (const Value &container : pod.at("status.initContainerStatuses")) {
        const Value &terminated = container.at("state.terminated"),
                    &waiting = container.at("state.waiting.reason");
        if (terminated.is_null()) {
            return waiting && waiting != "PodInitializing"
                       ? cat("Init:", waiting)
                       : cat("Init:", finished, "/", pod.at("spec.initContainers").size());
        }
        if (terminated["exitCode"]) {
            return cat("Init:", termination_reason(terminated));
        }
        finished++;
    }
    return {};
}

bool is_initializing(const Value &pod) {
    return !init_reason(pod).empty() && !is_true(pod, "Initialized");
}

const Value &shown_containers(const Value &pod) {
    return is_initializing(pod) ? Value::none() : pod.at("status.containerStatuses");
}

std::string container_reason(const Value &container) {
    const Value &terminated = container.at("state.terminated"),
                &waiting = container.at("state.waiting.reason");
    return waiting || terminated.is_null() ? cat(waiting) : termination_reason(terminated);
}

size_t ready_containers(const Value &pod) {
    size_t count = 0;
    for (const Value &container : shown_containers(pod)) {
        count +=
            container_reason(container).empty() && container["ready"] && container["state"].has("running");
    }
    return count;
}

std::string most_specific_reason(const Value &pod) {
    for (const Value &container : shown_containers(pod)) {
        if (std::string reason = container_reason(container); !reason.empty()) {
            return reason;
        }
    }
    if (std::string reason = init_reason(pod); !reason.empty()) {
        return reason;
    }
    const Value &scheduling = condition(pod, "PodScheduled")["reason"], &reason = pod.at("status.reason");
    return cat(scheduling == "SchedulingGated" ? scheduling : reason ? reason : pod.at("status.phase"));
}

} // namespace

Value pod_status(const Value &pod) {
    if (is_deleting(pod) && pod.is("status.reason", "NodeLost")) {
        return Value("Unknown");
    }
    if (is_deleting(pod) && !is_finished(pod)) {
        return Value("Terminating");
    }
    const std::string reason = most_specific_reason(pod);
    if (reason == "Completed" && ready_containers(pod)) {
        return Value(is_true(pod, "Ready") ? "Running" : "NotReady");
    }
    return Value(reason);
}

// As in kube-apiserver, this is a string in a column of type integer.
Value pod_restarts(const Value &pod) {
    int64_t total = 0, last_s = 0;
    for (const Value &container :
         pod.at(is_initializing(pod) ? "status.initContainerStatuses" : "status.containerStatuses")) {
        total += container["restartCount"].integer();
        last_s = std::max(last_s, seconds_of(container.at("lastState.terminated.finishedAt")));
    }
    return Value(total && last_s && now_s() ? cat(total, " (", elapsed(last_s, now_s()), " ago)")
                                            : cat(total));
}

Value pod_ip(const Value &pod) {
    const Value &addresses = pod.at("status.podIPs");
    return text_or(addresses ? addresses.item(0)["ip"] : pod.at("status.podIP"), none);
}

Value pod_readiness_gates(const Value &pod) {
    const Value &gates = pod.at("spec.readinessGates");
    size_t open = 0;
    for (const Value &gate : gates) {
        open += is_true(pod, gate.str("conditionType"));
    }
    return gates ? Value(cat(open, "/", gates.size())) : Value(none);
}

Value pod_ready(const Value &pod) {
    return Value(cat(ready_containers(pod), "/", pod.at("spec.containers").size()));
}

Value pod_node(const Value &pod) {
    return text_or(node_of(pod), none);
}

Value pod_nominated_node(const Value &pod) {
    return text_or(pod.at("status.nominatedNodeName"), none);
}

} // namespace kube32::api::printers
