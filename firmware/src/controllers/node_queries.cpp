#include "kube32/controllers/node_queries.hpp"

#include "kube32/api/formats/needs.hpp"
#include "kube32/api/nodes/kubelets.hpp"
#include "kube32/controllers/fit.hpp"
#include "kube32/controllers/node_match.hpp"
#include "kube32/generated/api_migration.hpp"

namespace kube32::controllers {

using namespace api;

Failure query_footprint(NodeQueries &queries, const Value &pod, Value &into) {
    K32_TRY(queries.get(node_of(pod), container_path("footprint", pod), into));
    if (into.is_bool()) {
        into = Value();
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
    const Value offered = allocatable(node), profiles = Value::wrap(contract::firmware_profiles);
    into = Value();
    if (const Value &profile = profiles.find("pods", offered["pods"]); profile && runs_firmware(node)) {
        into = make_json("{limits:$,assets:[]}", profile["limits"]);
    }
    return {};
}

} // namespace kube32::controllers
