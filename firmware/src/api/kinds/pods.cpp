// Rules of Pod: what a new one needs, and what an update may change.
#include "kinds.hpp"

#include "kube32/api/admission/modules.hpp"
#include "kube32/api/formats/checkpoints.hpp"

namespace kube32::api {
namespace {

Failure complete_pod(Call &call, Value &pod) {
    // The default account may be missing: it is created a little after its namespace.
    const std::string_view account = pod.str("spec.serviceAccountName");
    if (account != names::service_account && !call.cluster.get(Kind::ServiceAccount, call.ns, account)) {
        return forbidden_because(*call.resource, name_of(pod),
                                 say(text::answers::account_missing, call.ns, account));
    }
    K32_TRY(check_new_pod(call.cluster, pod));
    fill_identity(call.cluster, pod);
    pin_module(call.cluster, pod);
    note_min_release(call.cluster, pod);
    return {};
}

// A moving pod keeps its state even if its old manifest, which does not name the Checkpoint, replaces it.
void keep_restore_annotation(Call &call, const Value &old, Value &pod) {
    const Value &name = annotation(old, names::ann_restore_from);
    if (!name || annotation(pod, names::ann_restore_from) == name) {
        return;
    }
    const Value checkpoint = call.cluster.get(Kind::Checkpoint, namespace_of(old), name.str());
    if (is_open(checkpoint) && awaits(old, checkpoint)) {
        pod.edit_at("metadata.annotations").set(names::ann_restore_from, name);
        call.warnings.push(say(text::warnings::restores, names::ann_restore_from, name));
    }
}

Failure prepare_pod_update(Call &call, const Value &old, Value &pod) {
    K32_TRY(check_relabeled_pod(call.cluster, old, pod));
    pin_changed(call.cluster, old, pod);
    if (call.subresource.empty()) {
        note_min_release(call.cluster, pod);
    }
    keep_restore_annotation(call, old, pod);
    return {};
}

// An array of the items of a list, each without some keys.
Value each_without(const Value &list, WordList keys) {
    Value items = Value::array();
    for (const Value &item : list) {
        items.push(without(item, keys));
    }
    return items;
}

Value immutable_part(const Value &spec) {
    Value part =
        without(spec, "activeDeadlineSeconds tolerations terminationGracePeriodSeconds schedulingGates");
    for (const char *list : {"initContainers", "containers"}) {
        part.set(list, each_without(spec[list], "image"));
    }
    return part;
}

// Allows other images, a shorter deadline, more tolerations, another grace period and fewer scheduling gates.
void check_spec_update(const Cursor &spec, const Value &before) {
    const Cursor deadline = spec["activeDeadlineSeconds"];
    if (deadline->integer(INT64_MAX) > before["activeDeadlineSeconds"].integer(INT64_MAX)) {
        deadline.invalid(validation::deadline_longer);
    }
    const Value kept = each_without(spec->at("tolerations"), "tolerationSeconds");
    for (const Value &toleration : each_without(before["tolerations"], "tolerationSeconds")) {
        if (!kept.contains(toleration)) {
            spec["tolerations"].forbidden(validation::tolerations_added);
            break;
        }
    }
    for (const Value &gate : spec->at("schedulingGates")) {
        if (!before["schedulingGates"].contains(gate)) {
            spec["schedulingGates"].forbidden(say(validation::gates_added, gate["name"]));
            break;
        }
    }
    if (immutable_part(before) != immutable_part(*spec)) {
        spec.forbidden(validation::pod_update);
    }
}

void check_pod_write(const Cursor &pod, const Value &old) {
    check_pod(pod);
    const bool has_new_images = !old || changed_images(old, *pod);
    if (!has_new_images) {
        check_pins(pod, old);
    }
    if (old && old["spec"] != pod->at("spec")) {
        check_spec_update(pod["spec"], old["spec"]);
    }
    if (has_new_images) {
        check_modules(pod);
    }
}

Failure warn_of_restarts(Call &call, const Value &old, Value &pod) {
    for (const Value &path : old ? changed_images(old, pod) : Value()) {
        call.warnings.push(say(text::warnings::image, path));
    }
    return {};
}

} // namespace

const Strategy pod_strategy{.answers_deleted = true,
                            .set_defaults = default_pod,
                            .complete = complete_pod,
                            .prepare_update = prepare_pod_update,
                            .check = check_pod_write,
                            .allocate = warn_of_restarts};

} // namespace kube32::api
