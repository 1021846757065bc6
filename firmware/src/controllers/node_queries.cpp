#include "kube32/controllers/node_queries.hpp"

#include "kube32/api/formats/needs.hpp"
#include "kube32/api/nodes/kubelets.hpp"
#include "kube32/controllers/fit.hpp"
#include "kube32/controllers/node_match.hpp"
#include "kube32/generated/api_migration.hpp"

namespace kube32::controllers {

using namespace api;

namespace {

// The memory of each pod by its key; null without an answer.
Failure query_memory(NodeQueries &queries, std::string_view node, Value &into) {
    Value stats;
    K32_TRY(queries.get(node, "/stats", stats));
    if (stats["pods"].is_array()) {
        into = Value::object();
    }
    for (const Value &pod : stats["pods"]) {
        for (const Value &container : pod["containers"]) {
            add_amount(into, cat(pod["namespace"], "/", pod["name"]),
                       reported_size(container["memoryBytes"]));
        }
    }
    return {};
}

} // namespace

Failure query_footprint(NodeQueries &queries, const Value &pod, Value &into) {
    K32_TRY(queries.get(node_of(pod), container_path("footprint", pod), into));
    if (into.is_bool()) {
        Value pods;
        K32_TRY(query_memory(queries, node_of(pod), pods));
        into = make_json("{memoryBytes:?}", pods[key_of(pod)]);
    }
    for (Member &field : into.edit_each()) {
        if (field.key() == "assets" ? !field.is_string() : !field.is_integer()) {
            into.erase_member(field);
        }
    }
    return {};
}

Failure query_capacity(NodeQueries &queries, const Value &node, Value &into) {
    K32_TRY(queries.get(name_of(node), "/capacity", into));
    if (into["limits"].is_object()) {
        into.set_default("assets", Value::array());
        return {};
    }
    const bool is_older = into.is_bool();
    const Value offered = allocatable(node), profiles = Value::wrap(contract::firmware_profiles);
    into = Value();
    if (const Value &profile = profiles.find("pods", offered["pods"]); profile && runs_firmware(node)) {
        into = make_json("{limits:$,assets:[]}", profile["limits"]);
        if (is_older) {
            into.set_at("limits.filesBytes", profile["olderFilesBytes"]);
        }
    }
    if (is_older) {
        Value &pods = into.edit("pods");
        K32_TRY(query_memory(queries, name_of(node), pods));
        int64_t free = reported_size(offered["memory"]);
        for (const Value &bytes : pods) {
            free -= reported_size(bytes);
        }
        if (pods.is_object() && offered.has("memory")) {
            into.set("freeBytes", free);
        }
    }
    return {};
}

} // namespace kube32::controllers
