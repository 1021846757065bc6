#include "kinds.hpp"

#include "kube32/api/admission/metadata.hpp"

namespace kube32::api {
namespace {

Failure validate_object(const Resource &resource, const Value &old, const Value &object) {
    const Strategy &strategy = strategy_of(resource);
    Problems problems;
    const Cursor root(problems, object);
    check_object_meta(resource, root["metadata"]);
    check_schema(resource, root);
    if (strategy.check) {
        strategy.check(root, old);
    }
    if (resource.id == Kind::Pod) {
        check_bus_settings(root, old);
    } else if (resource.id == Kind::Deployment || resource.id == Kind::DaemonSet ||
               resource.id == Kind::Job) {
        check_bus_settings(root["spec.template"], old.at("spec.template"));
    }
    return problems.failure(resource, name_of(object));
}

Failure validate_and_allocate(Call &call, const Value &old, Value &object) {
    const Resource &resource = *call.resource;
    const Strategy &strategy = strategy_of(resource);
    K32_TRY(validate_object(resource, old, object));
    Value idle;
    // Nodes and controllers read no warnings, and only copy what is already stored.
    if (!call.is_agent() && call.subresource.empty()) {
        K32_TRY(refuse_unenforced(resource, old, object));
        K32_TRY(refuse_mistakes(resource, old, object));
        warn_of_no_effect(resource, old, object, idle);
    }
    Failure failure = strategy.allocate ? strategy.allocate(call, old, object) : Failure();
    for (const Value &warning : idle) {
        call.warnings.push(warning);
    }
    return failure;
}

} // namespace

const Strategy &strategy_of(const Resource &resource) {
    static constexpr Strategy plain;
    static constexpr struct {
        Kind kind;
        const Strategy *strategy;
    } rows[] = {
        {Kind::Checkpoint, &checkpoint_strategy},
        {Kind::ConfigMap, &config_map_strategy},
        {Kind::DaemonSet, &daemon_set_strategy},
        {Kind::Deployment, &deployment_strategy},
        {Kind::Device, &device_strategy},
        {Kind::Event, &event_strategy},
        {Kind::Ingress, &ingress_strategy},
        {Kind::IngressClass, &ingress_class_strategy},
        {Kind::NetworkPolicy, &network_policy_strategy},
        {Kind::Job, &job_strategy},
        {Kind::Lease, &lease_strategy},
        {Kind::Module, &module_strategy},
        {Kind::Namespace, &namespace_strategy},
        {Kind::Node, &node_strategy},
        {Kind::PersistentVolumeClaim, &claim_strategy},
        {Kind::Pod, &pod_strategy},
        {Kind::PodDisruptionBudget, &budget_strategy},
        {Kind::Secret, &secret_strategy},
        {Kind::Service, &service_strategy},
        {Kind::ServiceAccount, &service_account_strategy},
    };
    for (const auto &row : rows) {
        if (row.kind == resource.id) {
            return *row.strategy;
        }
    }
    return plain;
}

Failure validate_create(const Resource &resource, const Value &object) {
    return validate_object(resource, Value::none(), object);
}

void set_defaults(const Resource &resource, Value &object) {
    if (const auto set = strategy_of(resource).set_defaults) {
        set(object);
    }
}

Failure admit_create(Call &call, Value &object, const Value &server_annotations) {
    const Resource &resource = *call.resource;
    K32_TRY(metadata::prepare_create(call.cluster, resource, object, call.ns));
    if (resource.namespaced) {
        K32_TRY(check_namespace_open(call, name_of(object)));
    }
    set_defaults(resource, object);
    if (const auto complete = strategy_of(resource).complete) {
        K32_TRY(complete(call, object));
    }
    K32_TRY(validate_and_allocate(call, Value::none(), object));
    if (server_annotations) {
        object.edit_at("metadata.annotations").update(server_annotations);
    }
    return {};
}

Failure admit_update(Call &call, const Value &old, Value &object) {
    const Resource &resource = *call.resource;
    K32_TRY(metadata::prepare_update(resource, old, object));
    if (call.subresource == "status") {
        object = metadata::with_status_of(resource, object, old);
    } else if (metadata::has_status(resource)) {
        copy_member(old, object, "status");
    }
    if (call.verb == "update" && call.subresource.empty()) {
        keep_zeros(resource, old, object);
    }
    set_defaults(resource, object);
    if (const auto prepare = strategy_of(resource).prepare_update) {
        K32_TRY(prepare(call, old, object));
    }
    K32_TRY(validate_and_allocate(call, old, object));
    metadata::count_generation(resource, old, object);
    return {};
}

Failure check_delete(const Resource &resource, const Value &object) {
    if (resource.id == Kind::Namespace && admission::init_namespaces.has(name_of(object))) {
        return forbidden_because(resource, name_of(object), text::admission::namespace_protected);
    }
    return {};
}

int64_t grace_s(const Resource &resource, const Value &object, int64_t asked) {
    if (resource.id != Kind::Pod || node_of(object).empty() || is_finished(object)) {
        return 0;
    }
    const int64_t own =
        object.at("spec.terminationGracePeriodSeconds").integer(limits::pod_termination_grace_s);
    return asked >= 0 ? asked : std::max<int64_t>(own, 0);
}

void terminate(Cluster &cluster, const Resource &resource, Value &object) {
    if (resource.id == Kind::Namespace) {
        object.set_at("status.phase", "Terminating");
    } else if (resource.id == Kind::Checkpoint) {
        protect_awaited(cluster, object);
    }
}

} // namespace kube32::api
