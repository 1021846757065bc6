// The rules of the contract, by resource.
#include "kube32/storage/persist_policy.hpp"

#include "kube32/generated/resource_table.inc"

namespace kube32 {

namespace {

struct Rule {
    std::string_view prefix;
    std::string_view kind;
    Persist write;
    Persist status;
};

constexpr Persist never = Persist::never;
constexpr Persist heartbeat = Persist::heartbeat;
constexpr Persist controller = Persist::controller;
constexpr Persist durable = Persist::durable;

constexpr Rule rules[] = {
#define K32_RESOURCE(group, version, kind, plural, prefix, namespaced, persist, persist_status)              \
    {prefix, kind, persist, persist_status},
#include "kube32/generated/resource_table.inc"
#undef K32_RESOURCE
};
// Custom kinds: theirs are not in the contract.
constexpr Rule custom{"", "", durable, controller};

// What is not made again by itself once it is lost, wherever it stands in a stored object. (Owner references:
// an orphan that still names its owner, which is gone, would be collected.)
constexpr std::string_view kept_metadata[] = {"uid", "finalizers", "deletionTimestamp", "ownerReferences"};
constexpr std::string_view node_metadata[] = {"labels", "annotations"};
// Where a node is reached.
constexpr std::string_view node_place[] = {"addresses", "daemonEndpoints"};
// How far a Checkpoint is, and on which nodes.
constexpr std::string_view checkpoint_facts[] = {"phase", "nodeName", "targetNode"};

const Rule &rule_of(std::string_view key) {
    const std::string_view prefix = resource_of_key(key);
    for (const Rule &rule : rules) {
        if (rule.prefix == prefix) {
            return rule;
        }
    }
    return custom;
}

// A member; null counts as missing.
uint32_t given(const Json &json, uint32_t object, const JsonString &name) {
    const uint32_t found = json.member(object, name);
    return found != Json::none && json.type(found) == Json::Type::null ? Json::none : found;
}

uint32_t given(const Json &json, uint32_t object, std::string_view name) {
    return given(json, object, JsonString(name, false));
}

// Missing, null and empty count as one for a part that may be missing.
uint32_t part(const Json &json, std::string_view name) {
    const uint32_t found = json.member(0, name);
    return json.is_empty(found) ? Json::none : found;
}

bool is_periodic(const Json &checkpoint) {
    const uint32_t labels = checkpoint.member(0, "metadata", "labels");
    return checkpoint.text(checkpoint.member(labels, K32_NAME_TRIGGER_LABEL)) == "periodic";
}

// Whether a container of the pod has started under this uid.
bool has_started(const Json &pod) {
    const uint32_t containers = pod.member(0, "status", "containerStatuses");
    if (containers != Json::none && pod.type(containers) == Json::Type::array) {
        for (uint32_t at = pod.first(containers); at != Json::none; at = pod.next(at)) {
            if (!pod.text(pod.member(at, "containerID")).empty()) {
                return true;
            }
        }
    }
    return false;
}

// Whether the pod is restored from a Checkpoint.
bool is_restored(const Json &pod) {
    const uint32_t annotations = pod.member(0, "metadata", "annotations");
    return !pod.text(pod.member(annotations, K32_NAME_RESTORE_FROM)).empty();
}

uint32_t guards(const Json &pod) {
    return given(pod, pod.member(0, "metadata", "annotations"), K32_NAME_GUARDS);
}

// The status of the condition Ready.
uint32_t ready(const Json &node) {
    const uint32_t conditions = node.member(0, "status", "conditions");
    if (conditions != Json::none && node.type(conditions) == Json::Type::array) {
        for (uint32_t at = node.first(conditions); at != Json::none; at = node.next(at)) {
            if (node.text(node.member(at, "type")) == "Ready") {
                return given(node, at, "status");
            }
        }
    }
    return Json::none;
}

bool differs(const Json &before, uint32_t x, const Json &after, uint32_t y) {
    return !Json::same(before, x, after, y);
}

// Whether `x` has a member, other than those of two names, that `y` has not alike.
bool others_differ(const Json &a, uint32_t x, const Json &b, uint32_t y, std::string_view one,
                   std::string_view two) {
    for (uint32_t at = x == Json::none ? x : a.first(x); at != Json::none; at = a.next(at)) {
        const JsonString name = a.name(at);
        const bool is_null = a.type(at) == Json::Type::null;
        if (!(name == one || name == two) && differs(a, is_null ? Json::none : at, b, given(b, y, name))) {
            return true;
        }
    }
    return false;
}

bool is_status_write(const Json &before, const Json &after) {
    const uint32_t x = before.member(0, "metadata");
    const uint32_t y = after.member(0, "metadata");
    return !others_differ(before, 0, after, 0, "status", "metadata") &&
           !others_differ(after, 0, before, 0, "status", "metadata") &&
           !others_differ(before, x, after, y, "resourceVersion", "managedFields") &&
           !others_differ(after, y, before, x, "resourceVersion", "managedFields");
}

// The class of an update by a node or a controller.
Persist of_agent(const Rule &rule, const Json &before, const Json &after) {
    const uint32_t x = before.member(0, "metadata");
    const uint32_t y = after.member(0, "metadata");
    const auto metadata_differs = [&](std::string_view name) {
        return differs(before, given(before, x, name), after, given(after, y, name));
    };
    for (const std::string_view name : kept_metadata) {
        if (metadata_differs(name)) {
            return durable;
        }
    }
    const uint32_t old_spec = part(before, "spec");
    const uint32_t new_spec = part(after, "spec");
    if (rule.kind == "Pod" &&
        differs(before, given(before, old_spec, "nodeName"), after, given(after, new_spec, "nodeName"))) {
        return durable;
    }
    if (rule.kind == "Pod" && is_restored(after) && has_started(after) && !has_started(before)) {
        // From now on every other copy of the pod's state is superseded.
        return durable;
    }
    if (rule.kind == "Pod" && differs(before, guards(before), after, guards(after))) {
        // After a power cut, a driver starts before the controller could write them again.
        return durable;
    }
    if (rule.kind == "Checkpoint") {
        const uint32_t old_status = part(before, "status");
        const uint32_t new_status = part(after, "status");
        for (const std::string_view name : checkpoint_facts) {
            if (differs(before, given(before, old_status, name), after, given(after, new_status, name))) {
                return durable;
            }
        }
    }
    if (rule.kind == "Node") {
        bool changed =
            differs(before, old_spec, after, new_spec) || differs(before, ready(before), after, ready(after));
        for (const std::string_view name : node_metadata) {
            changed = changed || metadata_differs(name);
        }
        const uint32_t old_status = part(before, "status");
        const uint32_t new_status = part(after, "status");
        for (const std::string_view name : node_place) {
            changed = changed ||
                      differs(before, given(before, old_status, name), after, given(after, new_status, name));
        }
        if (changed) {
            return controller;
        }
    }
    return is_status_write(before, after) ? rule.status : controller;
}

} // namespace

std::string_view resource_of_key(std::string_view key) {
    const size_t first = key.find('/', 1);
    const size_t second = first == std::string_view::npos ? first : key.find('/', first + 1);
    return second == std::string_view::npos ? key : key.substr(0, second + 1);
}

bool looks_before(std::string_view key, bool agent) {
    const Rule &rule = rule_of(key);
    return rule.write != never && (agent || rule.kind == "Checkpoint");
}

Persist classify(std::string_view key, const Json *before, const Json *after, bool agent) {
    const Rule &rule = rule_of(key);
    if (rule.write == never) {
        return never;
    }
    if (rule.kind == "Checkpoint" && after != nullptr && is_periodic(*after) &&
        (before == nullptr || is_periodic(*before))) {
        // Its data lives in memory: after a restart there is nothing to restore from.
        return never;
    }
    if (!agent) {
        return rule.write;
    }
    if (before == nullptr || after == nullptr) {
        // Pods are bound to a Node durably: it must not be missing where they are there.
        return rule.kind == "Node" ? durable : controller;
    }
    return of_agent(rule, *before, *after);
}

} // namespace kube32
