#include "kube32/api/subresources/binding.hpp"

#include "kube32/api/admission/metadata.hpp"
#include "kube32/api/formats/checkpoints.hpp"
#include "kube32/api/formats/homes.hpp"
#include "kube32/api/formats/needs.hpp"
#include "kube32/api/formats/policies.hpp"
#include "kube32/api/kinds/strategy.hpp"
#include "kube32/api/nodes/liveness.hpp"
#include "kube32/api/rbac.hpp"
#include "kube32/api/schema/bodies.hpp"
#include "kube32/api/verbs/writes.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_causes.hpp"
#include "kube32/generated/messages_migration.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::api {

namespace {

// The garbage collector soon makes a pod's dependents name its new uid.
constexpr size_t most_former_uids = 8;

Failure pod_conflict(const Call &call, Arg why) {
    return conflict(*call.resource, call.name, why);
}

void assign_node(Value &pod, std::string_view node) {
    pod.edit("spec").set_or_erase("nodeName", node);
    if (!node.empty()) {
        const Value before = condition(pod, "PodScheduled");
        Value &conditions = pod.edit_at("status.conditions");
        conditions.remove(before);
        conditions.push(make_json(
            "{type:'PodScheduled',status:'True',lastProbeTime:null,lastTransitionTime:?}", metadata::now()));
    }
}

void merge_annotations(Value &pod, const Value &annotations) {
    for (const Member &each : annotations) {
        Value &all = pod.edit_at("metadata.annotations");
        if (each.is_null()) {
            all.erase(each.key());
        } else {
            all.set(each.key(), each);
        }
    }
}

Failure read_pod(Call &call, const Value &preconditions, Value &into) {
    K32_TRY(call.read_dry_run());
    K32_TRY(call.existing(into));
    return metadata::check_preconditions(*call.resource, into, preconditions.str("uid"),
                                         preconditions.str("resourceVersion"));
}

Failure rewrite_pod(Call &call, const Value &current, Value &pod) {
    K32_TRY(validate_create(*call.resource, pod));
    K32_TRY(admit(call, current, pod));
    return call.dry_run ? Failure() : writes::put(call, current, pod);
}

// A migration must not ignore any part of the request.
Failure check_replacement(const Value &request) {
    for (const Member &field : request) {
        if (!WordList("apiVersion kind metadata preconditions nodeName annotations").has(field.key())) {
            return bad_request(say(text::migration::unknown_field, field.key()));
        }
    }
    const Value &preconditions = request["preconditions"];
    if (!preconditions.is_null() && !preconditions.is_object()) {
        return bad_request(text::migration::preconditions);
    }
    for (const Member &field : preconditions) {
        if (!field.is_string() ||
            !WordList("uid resourceVersion containerID lostNode schedulableNode").has(field.key())) {
            return bad_request(say(text::migration::precondition, field.key()));
        }
    }
    if (request.has("nodeName") && !request["nodeName"].is_string()) {
        return bad_request(text::migration::node_name);
    }
    const Value &annotations = request["annotations"];
    bool is_valid = annotations.is_null() || annotations.is_object();
    for (const Value &value : annotations) {
        is_valid &= value.is_null() || value.is_string();
    }
    return is_valid ? Failure() : bad_request(text::migration::annotations);
}

std::string_view or_empty_quotes(std::string_view text) {
    return text.empty() ? "\"\"" : text;
}

// A drain may have listed the pods of a cordoned node already.
Failure check_schedulable(const Call &call, std::string_view node) {
    return is_cordoned(call.cluster.get(Kind::Node, {}, node))
               ? pod_conflict(call, say(text::failures::target_cordoned, node))
                     .with_cause(text::causes::node_cordoned)
               : Failure();
}

Failure check_run(const Call &call, const Value &pod, const Value &preconditions) {
    if (const Value &run = preconditions["containerID"]; !run.is_null() && run != container_id(pod)) {
        return pod_conflict(call, say(text::answers::container_differs, or_empty_quotes(run.str()),
                                      or_empty_quotes(container_id(pod))));
    }
    if (const Value &node = preconditions["lostNode"]; !node.is_null()) {
        if (node != node_of(pod)) {
            return pod_conflict(call, say(text::answers::node_differs, node, or_empty_quotes(node_of(pod))));
        }
        if (!call.cluster.liveness->is_lost(node.str())) {
            return pod_conflict(call, say(text::answers::node_heard, node));
        }
    }
    return check_schedulable(call, preconditions.str("schedulableNode"));
}

Failure check_origin(const Call &call, const Value &replaced) {
    const Value &name = restore_from(replaced);
    if (!name) {
        return {};
    }
    const Value checkpoint = call.cluster.get(Kind::Checkpoint, call.ns, name.str());
    if (!checkpoint) {
        return pod_conflict(call, say(text::answers::checkpoint_gone, name));
    }
    if (is_over(checkpoint)) {
        return pod_conflict(call, say(text::answers::checkpoint_over, name, phase_of(checkpoint)));
    }
    return was_drained(checkpoint) ? check_schedulable(call, node_of(replaced)) : Failure();
}

Failure missing_in_binding(const Call &call, const char *field) {
    return invalid("Binding", call.name, cause(field, "FieldValueRequired", "Required value"));
}

} // namespace

Value replacement_of(const Value &pod, std::string_view node, const Value &annotations) {
    Value replaced = pod;
    Value uids = former_uids(pod);
    uids.insert(0, uid_of(pod));
    while (uids.size() > most_former_uids) {
        uids.erase_item(most_former_uids);
    }
    merge_annotations(replaced, annotations);
    Value &meta = replaced.edit("metadata");
    meta.edit("annotations").set(names::ann_former_uids, join(uids, ","));
    if (meta.erase("deletionTimestamp")) { // a restart: the new pod inherits nothing
        meta.erase("deletionGracePeriodSeconds");
        meta.edit("annotations").erase(names::ann_former_uids);
    }
    if (annotation(pod, names::ann_pinned_to) == node_of(pod) && node != node_of(pod)) {
        // A move that a user requested changes this when it succeeds.
        meta.edit("annotations").set(names::ann_away, away_displaced);
    }
    meta.set("uid", new_uid());
    meta.set_or_erase("creationTimestamp", metadata::now());
    meta.set("generation", 1);
    replaced.set("status", make_json("{phase:'Pending',qosClass:?}", pod.at("status.qosClass")));
    assign_node(replaced, node);
    return replaced;
}

Failure bind_pod(Call &call, const Value &binding) {
    Value current;
    K32_TRY(read_pod(call, binding["metadata"], current));
    if (is_deleting(current)) {
        return pod_conflict(call, say(text::migration::bind_deleting, call.name));
    }
    if (!node_of(current).empty()) {
        return pod_conflict(call, say(text::migration::bind_assigned, call.name, node_of(current)));
    }
    Value pod = current;
    assign_node(pod, binding.str("target.name"));
    merge_annotations(pod, binding.at("metadata.annotations"));
    return rewrite_pod(call, current, pod);
}

Failure replace_pod(Call &call, const Value &request, Value &replaced) {
    Value current;
    K32_TRY(read_pod(call, request["preconditions"], current));
    if (is_deleting(current) && !awaits_restart(current)) {
        return pod_conflict(call, say(text::migration::replace_deleting, call.name));
    }
    K32_TRY(check_run(call, current, request["preconditions"]));
    replaced = replacement_of(current, request.str("nodeName"), request["annotations"]);
    K32_TRY(check_origin(call, replaced));
    return rewrite_pod(call, current, replaced);
}

Answer serve_binding(Call &call) {
    call.resource = &resource_of(Kind::Pod);
    call.subresource = "binding";
    Value binding;
    K32_TRY(decode_body(call, "Binding", "v1", binding));
    K32_TRY(metadata::place(*call.resource, binding.edit("metadata"), call.ns, call.name));
    if (call.name.empty()) {
        call.name = name_of(binding);
    }
    if (call.name.empty()) {
        return missing_in_binding(call, "metadata.name");
    }
    if (binding.at("target.kind") && !binding.is("target.kind", "Node")) {
        return invalid("Binding", call.name,
                       cause("target.kind", "FieldValueNotSupported", "supported values: \"Node\""));
    }
    if (!binding.at("target.name")) {
        return missing_in_binding(call, "target.name");
    }
    K32_TRY(bind_pod(call, binding));
    return Answer(201, success());
}

Answer serve_replacement(Call &call) {
    Value request, replaced;
    K32_TRY(bodies::decode(call.body, call.media_type(), "PodReplacement", "kube32.io/v1", request));
    K32_TRY(check_replacement(request));
    K32_TRY(replace_pod(call, request, replaced));
    return answer(call, 201, replaced);
}

} // namespace kube32::api
