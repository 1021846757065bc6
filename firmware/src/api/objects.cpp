// Readers of Kubernetes objects.
#include "kube32/api/objects.hpp"

#include "kube32/generated/limits.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/platform/system.hpp"

namespace kube32::api {

std::string_view name_of(const Value &object) {
    return object.str("metadata.name");
}

std::string_view namespace_of(const Value &object) {
    return object.str("metadata.namespace");
}

std::string_view uid_of(const Value &object) {
    return object.str("metadata.uid");
}

std::string key_of(const Value &object) {
    const std::string_view ns = namespace_of(object);
    return cat(ns, ns.empty() ? "" : "/", name_of(object));
}

uint64_t version_of(const Value &object) {
    return uint64_t(parse_integer(object.str("metadata.resourceVersion")).value_or(0));
}

const Value &labels_of(const Value &object) {
    return object.at("metadata.labels");
}

const Value &annotation(const Value &object, std::string_view name) {
    return object.at("metadata.annotations")[name];
}

Value former_uids(const Value &pod) {
    Value uids = Value::array();
    for (std::string_view rest = annotation(pod, names::ann_former_uids).str(); !rest.empty();) {
        if (const std::string_view uid = consume_until(rest, ','); !uid.empty()) {
            uids.push(uid);
        }
    }
    return uids;
}

bool is_deleting(const Value &object) {
    return bool(object.at("metadata.deletionTimestamp"));
}

bool has_finalizer(const Value &object, std::string_view name) {
    return object.at("metadata.finalizers").contains(name);
}

const Value &controller_of(const Value &object) {
    return object.at("metadata.ownerReferences").find("controller", true);
}

const Value &condition(const Value &object, std::string_view type) {
    return object.at("status.conditions").find("type", type);
}

bool is_true(const Value &object, std::string_view type) {
    return condition(object, type).is("status", "True");
}

Value &set_condition(Value &conditions, Arg type, Arg status, Arg reason, Arg message) {
    Value fresh = make_json("{type:$,status:$,reason:$,message:$,lastTransitionTime:?}", type, status, reason,
                            message, now_rfc3339());
    for (Value &old : conditions.edit_each()) {
        if (old["type"] == fresh["type"]) {
            if (old["status"] == fresh["status"] && old["lastTransitionTime"]) {
                fresh.set("lastTransitionTime", old["lastTransitionTime"]);
            }
            return old = std::move(fresh);
        }
    }
    return conditions.push(std::move(fresh));
}

bool is_finished(const Value &pod) {
    return WordList("Succeeded Failed").has(pod.str("status.phase"));
}

std::string_view node_of(const Value &pod) {
    return pod.str("spec.nodeName");
}

std::string_view container_id(const Value &pod) {
    for (const Value &status : pod.at("status.containerStatuses")) {
        if (const Value &id = status["containerID"]) {
            return id.str();
        }
    }
    return "";
}

bool has_started(const Value &pod) {
    return !container_id(pod).empty();
}

Value all_containers(const Value &pod) {
    Value all = Value::array();
    for (const char *path : {"spec.initContainers", "spec.containers"}) {
        for (const Value &container : pod.at(path)) {
            all.push(container);
        }
    }
    return all;
}

bool has_labels(const Value &labels, const Value &wanted) {
    for (const Member &label : wanted) {
        if (labels[label.key()] != label) {
            return false;
        }
    }
    return true;
}

bool selects(const Value &selector, const Value &labels) {
    for (const Value &rule : selector["matchExpressions"]) {
        const Value &value = labels[rule["key"]], &how = rule["operator"];
        if (how != (rule["values"].contains(value) ? "In" : "NotIn") &&
            how != (value.is_null() ? "DoesNotExist" : "Exists")) {
            return false;
        }
    }
    return !selector.is_null() && has_labels(labels, selector["matchLabels"]);
}

std::string new_uid() {
    std::string uid = "xxxxxxxx-xxxx-4xxx-yxxx-xxxxxxxxxxxx";
    uint8_t random[36];
    platform::random(random);
    for (size_t i = 0; i < uid.size(); i++) {
        if (uid[i] >= 'x') {
            uid[i] = "0123456789abcdef"[uid[i] == 'x' ? random[i] % 16 : 8 + random[i] % 4];
        }
    }
    return uid;
}

int64_t now_s() {
    const uint64_t now = platform::unix_us() / 1'000'000;
    return now < limits::wall_clock_min_s ? 0 : int64_t(now);
}

std::string now_rfc3339() {
    const int64_t now = now_s();
    return now == 0 ? std::string() : rfc3339(now);
}

std::optional<int64_t> millis_since(std::string_view stamp) {
    const int64_t then_us = unix_micros(stamp).value_or(0);
    if (now_s() == 0 || then_us < int64_t(limits::wall_clock_min_s) * 1'000'000) {
        return std::nullopt;
    }
    return (int64_t(platform::unix_us()) - then_us) / 1000;
}

} // namespace kube32::api
