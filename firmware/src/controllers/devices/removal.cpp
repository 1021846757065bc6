#include "removal.hpp"

#include "kube32/api/device_reports.hpp"
#include "kube32/api/formats/devices.hpp"
#include "kube32/client/api.hpp"
#include "kube32/client/off_commands.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/api_devices.hpp"
#include "kube32/generated/events.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_devices.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::controllers::device {

using namespace api;

namespace {

// What may still be on after one attempt, and how long further attempts are worth while.
struct Outcome {
    void add(std::string_view output, std::string_view cause, uint32_t timeout) {
        problems.push(say(text::devices::may_be_on, output == "on" ? "it" : output, cause));
        timeout_ms = std::max(timeout_ms, timeout);
    }

    Value problems;
    uint32_t timeout_ms = 0;
};

// Anything but an object counts as an empty one. nullptr if memory is short.
client::ObjectPtr readable(const Value &json) {
    return client::Object::read(json.is_object() ? json.dump() : "{}");
}

async::Task<void> turn_off(Cluster &cluster, const Value &pod, Outcome &outcome) {
    PodResponse description, report;
    co_await request_from_pod(cluster, pod, "describe", {}, description);
    if (!description.is_server_error()) {
        co_await request_from_pod(cluster, pod, "", {}, report);
    }
    const client::ObjectPtr described = readable(description.json), reported = readable(report.json);
    if (!report.status || described == nullptr || reported == nullptr) {
        outcome.add(text::devices::any_output.text, text::devices::unresponsive.text,
                    devices::removal_unresponsive_ms);
        co_return;
    }
    const auto commands = client::off_commands(described->whole(), reported->whole());
    for (const client::OffCommand &command : commands) {
        if (!command.problem.empty()) {
            outcome.add(command.output, command.problem, 0);
        }
    }
    for (const client::OffCommand &command : commands) {
        if (!command.problem.empty()) {
            continue;
        }
        PodResponse response;
        co_await request_from_pod(cluster, pod, command.path, command.body, response);
        const Value &result = response.json;
        if (!result["ok"].is_bool()) {
            outcome.add(command.output, text::devices::unresponsive.text, devices::removal_unresponsive_ms);
        } else if (!result["ok"] && !(response.status == 200 && result["output"].is_object())) {
            outcome.add(command.output, first_chars(result.str("error"), devices::report_message_chars),
                        devices::removal_failing_ms);
        }
    }
}

// Its node is not Ready, or has not reported the pod since it was.
bool is_cut_off(Cluster &cluster, const Value &pod) {
    const Value node = cluster.get(Kind::Node, node_of(pod));
    return node && (!is_true(node, "Ready") ||
                    condition(pod, "Ready").is("reason", text::nodes::pod_not_ready_reason));
}

// Whether a Device or a namespace waits for the end of the pod.
bool is_awaited(Cluster &cluster, std::string_view key, const Value &pod) {
    return cluster.get(Kind::Device, key) || is_deleting(cluster.get(Kind::Namespace, namespace_of(pod)));
}

} // namespace

void Removals::start(std::string_view key, const Value &pod) {
    if (!busy_.has(key)) {
        busy_.set(key, true);
        cluster_.tasks.spawn(remove(std::string(key), std::string(uid_of(pod))));
    }
}

async::Task<void> Removals::remove(std::string key, std::string uid) {
    for (uint64_t begun_ms = cluster_.loop.now_ms();;
         co_await cluster_.loop.sleep(devices::removal_retry_ms)) {
        const Value pod = cluster_.get(Kind::Pod, cat(key, "-driver"));
        if (uid_of(pod) != uid || is_deleting(pod) || !controller_of(pod)) {
            break;
        }
        Outcome outcome;
        if (is_cut_off(cluster_, pod)) {
            if (!is_awaited(cluster_, key, pod)) {
                begun_ms = cluster_.loop.now_ms();
                continue;
            }
            outcome.add(text::devices::any_output.text, text::devices::unreachable.text, 0);
        } else if (is_true(pod, "Ready")) {
            co_await turn_off(cluster_, pod, outcome);
        } else if (pod.at("status.containerStatuses").item(0)["restartCount"]) {
            outcome.add(text::devices::any_output.text, text::devices::not_running.text, 0);
        }
        if (cluster_.loop.now_ms() < begun_ms + outcome.timeout_ms) {
            continue;
        }
        if (outcome.problems) {
            cluster_.event(pod, names::event_component_devices, events::OutputMayBeOn,
                           join(outcome.problems, "; "));
        }
        if (!cluster_.remove(pod)) {
            break;
        }
    }
    busy_.erase(key);
    devices_.add(key);
}

} // namespace kube32::controllers::device
