// A pod's status, as api clients read it.
#include "status.hpp"

#include "causes.hpp"
#include "log.hpp"
#include "words.hpp"

#include "kube32/formats/crc32.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/json/text.hpp"
#include "kube32/platform/system.hpp"

#include <algorithm>
#include <array>

namespace kube32::kubelet {

namespace {

// Their names, with spaces between them.
template <class Which> std::string names_of(const std::vector<const Record *> &records, Which which) {
    std::string text;
    for (const Record *record : records) {
        if (which(*record)) {
            text += text.empty() ? "" : " ";
            text += record->container;
        }
    }
    return text;
}

template <class Which> bool any_of(const std::vector<const Record *> &records, Which which) {
    return std::any_of(records.begin(), records.end(), [&](const Record *record) { return which(*record); });
}

std::string uninitialized(const PodRecord &pod) {
    return names_of(pod.init_containers, [](const Record &record) { return !record.is_ready(); });
}

// As the kubelet's getPhase decides it. `is_failed` goes before everything else.
std::string_view phase(const PodRecord &pod, std::string_view policy) {
    const auto has_failed = [](const Record &record) {
        return !record.terminated.empty() && record.exit_code != 0;
    };
    if (pod.is_failed) {
        return "Failed";
    }
    if (!uninitialized(pod).empty()) {
        return policy == "Never" && any_of(pod.init_containers, has_failed) ? "Failed" : "Pending";
    }
    const auto is_new = [](const Record &record) {
        return !record.is_running() && record.terminated.empty() && record.last_terminated.empty();
    };
    if (any_of(pod.containers, is_new)) {
        return "Pending";
    }
    const auto goes_on = [](const Record &record) { return record.is_running() || !record.waiting.empty(); };
    if (policy == "Always" || any_of(pod.containers, goes_on)) {
        return "Running";
    }
    if (!any_of(pod.containers, has_failed)) {
        return "Succeeded";
    }
    return policy == "Never" ? "Failed" : "Running";
}

struct Condition {
    std::string_view type;
    bool is_true = true;
    std::string_view reason = {};
    std::string message = {};
};

void write(JsonWriter &json, const Condition &condition, JsonView before, Transition &sent) {
    const std::string_view status = condition.is_true ? "True" : "False";
    JsonView old;
    for (const JsonView entry : before) {
        old = entry["type"].is(condition.type) ? entry : old;
    }
    json.begin_object();
    json.name("status");
    json.string(status);
    for (const auto &[name, value] :
         {std::pair<std::string_view, std::string_view>("reason", condition.reason),
          {"message", condition.message}}) {
        if (!value.empty()) {
            json.name(name);
            json.string(value);
        }
    }
    json.name("type");
    json.string(condition.type);
    json.name("lastTransitionTime");
    constexpr uint64_t us_per_s = 1000000;
    if (sent.unix_s == 0 || sent.is_true != condition.is_true) {
        sent = {uint32_t(platform::unix_us() / us_per_s), condition.is_true};
    }
    const std::string since = time_text(sent.unix_s * us_per_s, false);
    json.string(old["status"].is(status) ? old["lastTransitionTime"].text(since) : since);
    json.name("lastProbeTime");
    json.null();
    json.end_object();
}

// BestEffort, Burstable or Guaranteed, by cpu and memory.
std::string_view qos_class(const client::Object &pod) {
    bool anything = false;
    bool guaranteed = true;
    for (const JsonView container : pod["spec"]["containers"]) {
        const JsonView most = container["resources"]["limits"];
        const JsonView least = container["resources"]["requests"];
        for (const std::string_view name : {"cpu", "memory"}) {
            anything = anything || most[name] || least[name];
            guaranteed =
                guaranteed && most[name] && (!least[name] || least[name].text() == most[name].text());
        }
    }
    return !anything ? "BestEffort" : guaranteed ? "Guaranteed" : "Burstable";
}

// kubectl shows an init container as Init:0/1 only if its reason is PodInitializing.
std::string_view waiting_reason(const Record &record) {
    constexpr std::string_view creating = text::reasons::container_creating.text;
    if (!record.waiting.empty() && record.waiting != creating) {
        return record.waiting;
    }
    return record.is_init ? text::reasons::pod_initializing.text : creating;
}

void write_container(JsonWriter &json, const Record &record) {
    json.begin_object();
    const std::array<std::pair<std::string_view, std::string_view>, 4> texts{
        {{"name", record.container},
         {"image", record.image},
         {"imageID", record.image_id},
         {"containerID", record.container_id}}};
    for (const auto &[name, value] : texts) {
        if (!value.empty() || name != "containerID") {
            json.name(name);
            json.string(value);
        }
    }
    json.name("ready");
    json.boolean(record.is_ready() && !record.is_frozen);
    json.name("started");
    json.boolean(record.is_running() && !record.is_starting);
    json.name("restartCount");
    json.number(uint64_t(record.restarts));
    json.name("state");
    json.begin_object();
    if (record.is_running()) {
        json.name("running");
        json.begin_object();
        json.name("startedAt");
        json.string(record.started_at);
        json.end_object();
    } else if (!record.terminated.empty()) {
        json.name("terminated");
        json.text(record.terminated);
    } else {
        json.name("waiting");
        json.begin_object();
        json.name("reason");
        json.string(waiting_reason(record));
        if (!record.message.empty()) {
            json.name("message");
            json.string(record.message);
        }
        json.end_object();
    }
    json.end_object();
    json.name("lastState");
    json.begin_object();
    if (!record.last_terminated.empty()) {
        json.name("terminated");
        json.text(record.last_terminated);
    }
    json.end_object();
    json.end_object();
}

// Which readiness gates are not passed; empty if all are.
std::string gates(const client::Object &pod) {
    std::string faults;
    for (const JsonView gate : pod["spec"]["readinessGates"]) {
        const std::string type = gate["conditionType"].text();
        std::string status;
        for (const JsonView condition : pod["status"]["conditions"]) {
            status = condition["type"].is(type) ? condition["status"].text() : status;
        }
        if (status != "True") {
            faults += faults.empty() ? "" : ", ";
            faults += status.empty() ? words(text::statuses::gate_missing, type)
                                     : words(text::statuses::gate_false, type, status);
        }
    }
    return faults;
}

Condition readiness(const PodRecord &record, std::string_view now_phase) {
    const std::string unready =
        names_of(record.containers, [](const Record &container) { return !container.is_ready(); });
    if (now_phase == "Succeeded") {
        return {"Ready", false, text::reasons::pod_completed.text};
    }
    if (now_phase == "Failed") {
        return {"Ready", false, text::reasons::pod_failed.text};
    }
    if (!unready.empty()) {
        return {"Ready", false, text::reasons::containers_not_ready.text,
                words(text::statuses::containers_not_ready, unready)};
    }
    if (any_of(record.containers, [](const Record &container) { return container.is_frozen; })) {
        return {"Ready", false, text::reasons::frozen.text, std::string(text::statuses::frozen.text)};
    }
    return {"Ready"};
}

// The pod's Ready condition, from that of its containers.
Condition gated(const client::Object &pod, const Condition &ready) {
    const std::string closed = ready.is_true ? gates(pod) : std::string();
    return closed.empty() ? ready : Condition{"Ready", false, text::reasons::gates_not_ready.text, closed};
}

// Its reason tells the control plane why a container cannot start.
Condition ready_to_start(const PodRecord &record, bool has_ended) {
    std::string_view reason;
    for (const Record *container : record.containers) {
        reason = reason.empty() ? reported_name(container->cause) : reason;
    }
    return {"PodReadyToStartContainers", !has_ended && record.has_volumes && reason.empty(), reason};
}

void write_conditions(JsonWriter &json, const client::Object &pod, PodRecord &record,
                      std::string_view now_phase) {
    const bool ended = now_phase == "Succeeded" || now_phase == "Failed";
    Condition containers_ready = readiness(record, now_phase);
    const Condition ready = gated(pod, containers_ready);
    containers_ready.type = "ContainersReady";
    Condition initialized{"Initialized"};
    if (const std::string missing = uninitialized(record); now_phase == "Succeeded") {
        initialized.reason = text::reasons::pod_completed.text;
    } else if (!missing.empty()) {
        initialized = {"Initialized", false, text::reasons::not_initialized.text,
                       words(text::statuses::not_initialized, missing)};
    }
    const JsonView before = pod["status"]["conditions"];
    const std::array<Condition, 5> mine{ready_to_start(record, ended), initialized, ready, containers_ready,
                                        Condition{"PodScheduled"}};
    json.begin_array();
    for (size_t number = 0; number < mine.size(); number++) {
        write(json, mine[number], before, record.transitions[number]);
    }
    constexpr std::string_view engine_type = names::condition_native_code;
    // Why a pod still runs as bytecode, such as Compiling, no longer holds once it has ended.
    if (EngineRecord *engine = record.engine.get(); engine != nullptr && (engine->is_native || !ended)) {
        write(json, {engine_type, engine->is_native, engine->reason, engine->message}, before,
              engine->transition);
    }
    for (const JsonView other : before) { // those of others stay
        bool is_mine = other["type"].is(engine_type);
        for (const Condition &condition : mine) {
            is_mine = is_mine || other["type"].is(condition.type);
        }
        if (!is_mine) {
            json.text(other.json());
        }
    }
    json.end_array();
}

JsonView find_entry(JsonView list, std::string_view key, std::string_view value) {
    for (const JsonView entry : list) {
        if (entry[key].is(value)) {
            return entry;
        }
    }
    return {};
}

bool shows(JsonView shown, const Condition &condition) {
    return shown["status"].is("True") == condition.is_true && shown["reason"].text() == condition.reason;
}

bool shows(JsonView statuses, const std::vector<const Record *> &records) {
    return !any_of(records, [statuses](const Record &record) {
        const std::string_view creating =
            record.is_init ? text::reasons::pod_initializing.text : text::reasons::container_creating.text;
        const JsonView entry = find_entry(statuses, "name", record.container), state = entry["state"];
        const bool has_state =
            record.is_running() ? bool(state["running"])
            : !record.terminated.empty()
                ? state["terminated"] && state["terminated"]["exitCode"].number() == record.exit_code
                : (state["waiting"] || !entry) &&
                      state["waiting"]["reason"].text(creating) == waiting_reason(record);
        return !has_state || entry["ready"].is("true") != (record.is_ready() && !record.is_frozen) ||
               entry["restartCount"].number() != int64_t(record.restarts) ||
               entry["containerID"].text() != record.container_id;
    });
}

} // namespace

bool is_reported(const client::Object &pod, const PodRecord &record, const std::string &node_ip) {
    const JsonView status = pod["status"], ready = find_entry(status["conditions"], "type", "Ready");
    const std::string_view now_phase = phase(record, pod["spec"]["restartPolicy"].text("Always"));
    if (status["phase"].text("Pending") != now_phase ||
        !shows(status["containerStatuses"], record.containers) ||
        !shows(status["initContainerStatuses"], record.init_containers)) {
        return false;
    }
    if (!ready && !status["containerStatuses"]) {
        return true;
    }
    const Condition containers_ready = readiness(record, now_phase);
    return shows(ready, gated(pod, containers_ready)) &&
           shows(find_entry(status["conditions"], "type", "ContainersReady"), containers_ready) &&
           status["hostIP"].is(node_ip) && status["podIP"].is(pod_address(pod.uid()));
}

bool has_ended(const client::Object &pod, const PodRecord &record) {
    const std::string_view now_phase = phase(record, pod["spec"]["restartPolicy"].text("Always"));
    return now_phase == "Succeeded" || now_phase == "Failed";
}

std::string now_text() {
    return time_text(platform::unix_us(), false);
}

std::string age_text(uint64_t ms) {
    struct Unit {
        uint64_t seconds;
        std::string_view name;
    };
    constexpr std::array<Unit, 4> units{{{86400, "d"}, {3600, "h"}, {60, "m"}, {1, "s"}}};
    const uint64_t seconds = ms / 1000;
    std::string text;
    for (const Unit &unit : units) {
        const uint64_t least = unit.seconds == 1 ? 0 : 2 * unit.seconds;
        if (seconds >= least) {
            Field(static_cast<unsigned long long>(seconds / unit.seconds)).append_to(text);
            text += unit.name;
            break;
        }
    }
    return text;
}

void Record::remember() {
    cause = ErrorCause::none;
    if (!terminated.empty()) {
        last_terminated = std::exchange(terminated, {});
    }
}

void Record::wait(std::string reason, std::string why) {
    remember();
    waiting = std::move(reason);
    message = std::move(why);
    started_at.clear();
    is_frozen = false;
}

void Record::run(const std::string &now) {
    remember();
    waiting.clear();
    message.clear();
    started_at = now;
    started_boot_s = uint32_t(platform::boot_ms() / 1000);
}

bool Record::date_start() {
    const uint64_t now_us = platform::unix_us();
    if (now_us == 0 || !started_at.starts_with("1970")) {
        return false;
    }
    started_at = time_text(now_us - (platform::boot_ms() / 1000 - started_boot_s) * 1000000, false);
    return true;
}

void Record::end(std::string how, int32_t code) {
    remember();
    terminated = std::move(how);
    exit_code = code;
    waiting.clear();
    started_at.clear();
    is_frozen = false;
}

void Record::name_run(const std::string &uid, const std::string &digest, uint32_t count) {
    restarts = count;
    container_id = names::image_prefix;
    container_id += uid;
    container_id += '/';
    container_id += container;
    container_id += '/';
    Field(count).append_to(container_id);
    image_id = "wasm-sha256:";
    image_id += digest;
}

bool PodRecord::is_named() const {
    return any_of(containers, [](const Record &record) { return !record.container_id.empty(); });
}

std::string pod_address(const std::string &uid) {
    constexpr uint32_t first = 10u << 24 | 128u << 16; // names::pod_cidr: 10.128.0.0/9
    constexpr uint32_t addresses = 1u << 23;
    static_assert(names::pod_cidr == "10.128.0.0/9");
    const uint32_t address = first + 1 + crc32(as_bytes(uid)) % (addresses - 2);
    std::string text;
    for (int shift = 24; shift >= 0; shift -= 8) {
        Field(address >> shift & 255).append_to(text);
        text += shift == 0 ? "" : ".";
    }
    return text;
}

std::string status_patch(const client::Object &pod, PodRecord &record, const std::string &node_ip,
                         bool with_version) {
    JsonText whole(JsonText::checked);
    JsonWriter &json = whole.json;
    const auto put_addresses = [&json](std::string_view name, std::string_view address) {
        json.name(name);
        json.begin_array();
        json.begin_object();
        json.name("ip");
        json.string(address);
        json.end_object();
        json.end_array();
    };
    const std::string_view now_phase = phase(record, pod["spec"]["restartPolicy"].text("Always"));
    const std::string address = pod_address(pod.uid());
    json.begin_object();
    json.name("metadata");
    json.begin_object();
    whole.put("uid", pod.uid());
    if (with_version) {
        whole.put("resourceVersion", pod["metadata"]["resourceVersion"].text());
    }
    json.end_object();
    json.name("status");
    json.begin_object();
    whole.put("phase", now_phase);
    json.name("conditions");
    write_conditions(json, pod, record, now_phase);
    whole.put("hostIP", node_ip);
    put_addresses("hostIPs", node_ip);
    whole.put("podIP", address);
    put_addresses("podIPs", address);
    whole.put("startTime", pod["status"]["startTime"].text(record.start_time));
    json.name("containerStatuses");
    json.begin_array();
    for (const Record *container : record.containers) {
        write_container(json, *container);
    }
    json.end_array();
    if (!record.init_containers.empty()) {
        json.name("initContainerStatuses");
        json.begin_array();
        for (const Record *container : record.init_containers) {
            write_container(json, *container);
        }
        json.end_array();
    }
    if (!record.reason.empty()) {
        whole.put("reason", record.reason);
        whole.put("message", record.message);
    } else if (pod["status"]["reason"].is(text::reasons::no_memory.text)) { // see Roster::report_unread
        json.name("reason");
        json.null();
        json.name("message");
        json.null();
    }
    whole.put("qosClass", pod["status"]["qosClass"].text(qos_class(pod)));
    json.end_object();
    json.end_object();
    return whole.take();
}

} // namespace kube32::kubelet
