#include "kube32/controllers/node_match.hpp"

#include "kube32/api/formats/needs.hpp"
#include "kube32/api/formats/sockets.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/api_migration.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::controllers {

using namespace api;

namespace {

bool satisfies_all(const Value &labels, const Value &expressions) {
    for (const Value &expression : expressions) {
        const Value &value = labels[expression["key"]];
        const Value &values = expression["values"];
        const Value &how = expression["operator"];
        bool holds;
        if (how == "In" || how == "NotIn") {
            holds = values.contains(value) == (how == "In");
        } else if (how == "Exists" || how == "DoesNotExist") {
            holds = value.is_null() != (how == "Exists");
        } else {
            const auto number = parse_integer(value.str());
            const auto bound = parse_integer(values.item(0).str());
            holds = number && bound && *number != *bound && how == (*number > *bound ? "Gt" : "Lt");
        }
        if (!holds) {
            return false;
        }
    }
    return true;
}

// Nothing matches an empty term.
bool matches_node_term(const Value &node, const Value &term) {
    const Value &expressions = term["matchExpressions"];
    const Value &fields = term["matchFields"];
    return (expressions || fields) && satisfies_all(labels_of(node), expressions) &&
           satisfies_all(make_json("{$:$}", "metadata.name", name_of(node)), fields);
}

bool publishes_capability(const Value &node, std::string_view name) {
    for (std::string_view rest = annotation(node, names::ann_capabilities).str(); !rest.empty();) {
        if (stripped(consume_until(rest, ',')) == name) {
            return true;
        }
    }
    return false;
}

} // namespace

bool matches_required_affinity(const Value &node, const Value &pod) {
    const Value &required =
        pod.at("spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution");
    for (const Value &term : required["nodeSelectorTerms"]) {
        if (matches_node_term(node, term)) {
            return true;
        }
    }
    return !required;
}

int preferred_weight(const Value &node, const Value &pod) {
    int sum = 0;
    for (const Value &term :
         pod.at("spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution")) {
        if (matches_node_term(node, term["preference"])) {
            sum += int16_t(term["weight"].integer());
        }
    }
    return sum;
}

const Value &toleration_of(const Value &pod, const Value &taint) {
    for (const Value &toleration : pod.at("spec.tolerations")) {
        const Value &effect = toleration["effect"];
        const Value &key = toleration["key"];
        if ((!effect || effect == taint["effect"]) && (!key || key == taint["key"]) &&
            (toleration.is("operator", "Exists") || (key && toleration.str("value") == taint.str("value")))) {
            return toleration;
        }
    }
    return Value::none();
}

bool tolerated(const Value &pod, const Value &taint) {
    return bool(toleration_of(pod, taint));
}

Value untolerated_taints(const Value &node, const Value &pod) {
    Value found;
    for (const Value &taint : node.at("spec.taints")) {
        if (WordList("NoSchedule NoExecute").has(taint.str("effect")) && !tolerated(pod, taint)) {
            found.push(taint);
        }
    }
    return found;
}

int soft_taints(const Value &node, const Value &pod) {
    int count = 0;
    for (const Value &taint : node.at("spec.taints")) {
        count += taint.is("effect", "PreferNoSchedule") && !tolerated(pod, taint);
    }
    return count;
}

std::string_view missing_capability(const Value &node, const Value &pod) {
    for (const Value &added : added_capabilities(pod)) {
        for (const std::string_view name : names::grant_capabilities) {
            if (added == name && !publishes_capability(node, name)) {
                return name;
            }
        }
    }
    return {};
}

int64_t flash_capacity(const Value &node) {
    const std::string_view size = annotation(node, names::ann_flash_storage).str();
    return annotation(node, names::ann_storage) == "true" && is_digits(size) ? parse_integer(size).value_or(0)
                                                                             : 0;
}

bool lacks_storage(const Value &node, const Value &pod) {
    return annotation(node, names::ann_storage) == "false" && volume_claims(pod);
}

bool runs_firmware(const Value &node) {
    return node.is("status.nodeInfo.kernelVersion", "k32node");
}

std::string_view stored_program(const Value &pod) {
    const std::string_view value = annotation(pod, names::ann_python_code).str();
    return value.starts_with(names::program_reference_prefix) ? value : "";
}

// Only a node with a pod budget charges for them. A simulated board keeps a part of its capacity back.
Value with_socket_charge(const Value &requested, const Value &node) {
    if (!requested.has(names::resource_sockets) && !requested.has(names::resource_tls_sessions)) {
        return requested;
    }
    const Value offered = allocatable(node);
    const bool keeps_memory_back =
        amounts(node.at("status.capacity"))["memory"].integer() > offered["memory"].integer();
    Value total = requested;
    if (runs_firmware(node) || keeps_memory_back) {
        const bool is_small = offered[names::resource_sockets].integer() <= contract::small_board_sockets;
        const int64_t socket_bytes = is_small ? contract::small_socket_bytes : contract::large_socket_bytes;
        add_amount(total, "memory", sockets::charge(requested, socket_bytes, contract::tls_session_bytes));
    }
    return total;
}

bool offer_changed(const Value &old, const Value &now) {
    for (const char *path : {"metadata.uid", "metadata.labels", "metadata.annotations", "spec",
                             "status.allocatable", "status.capacity", "status.nodeInfo.kubeletVersion"}) {
        if (!old.is(path, now.at(path))) {
            return true;
        }
    }
    return !condition(old, "Ready").is("status", condition(now, "Ready")["status"]);
}

bool is_lost(const Value &node) {
    return condition(node, "Ready").is("status", "Unknown");
}

} // namespace kube32::controllers
