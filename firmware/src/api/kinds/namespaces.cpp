// Rules of Namespace: new objects need one that is not being deleted, and a deleted one is emptied first.
#include "kinds.hpp"

namespace kube32::api {
namespace {

void default_namespace(Value &object) {
    if (const Value &name = object.at("metadata.name")) {
        object.edit_at("metadata.labels").set("kubernetes.io/metadata.name", name);
    }
    if (!ensure_object(object, "spec").has("finalizers") && !is_deleting(object)) {
        ensure_item(object, "spec.finalizers", names::finalizer_namespace);
    }
    object.edit("status").set_default("phase", "Active");
}

Failure complete_namespace(Call &, Value &object) {
    ensure_item(object, "spec.finalizers", names::finalizer_namespace);
    return {};
}

Failure keep_namespace_finalizers(Call &call, const Value &old, Value &object) {
    if (call.subresource != "finalize") {
        object.edit("spec").set_or_erase("finalizers", old.at("spec.finalizers"));
        default_namespace(object);
    }
    return {};
}

} // namespace

Failure check_namespace_open(const Call &call, std::string_view name) {
    const Value space = call.cluster.get(Kind::Namespace, call.ns);
    if (!space) {
        return not_found(resource_of(Kind::Namespace), call.ns);
    }
    if (!is_deleting(space)) {
        return {};
    }
    Value details = object_details(*call.resource, name);
    details.edit("causes").push(cause("metadata.namespace", "NamespaceTerminating",
                                      say(text::admission::namespace_terminating, call.ns)));
    return forbidden_because(*call.resource, name, say(text::admission::namespace_closed, call.ns))
        .with_details(std::move(details));
}

const Strategy namespace_strategy{.answers_deleted = true,
                                  .has_dependents = false,
                                  .set_defaults = default_namespace,
                                  .complete = complete_namespace,
                                  .prepare_update = keep_namespace_finalizers};

} // namespace kube32::api
