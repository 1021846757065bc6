// The default values of pods and pod templates.
#include "kinds.hpp"

namespace kube32::api {
namespace {

void default_field_references(Value &owner, const char *list, const char *path) {
    for (Value &item : owner.edit_each(list)) {
        if (Value *reference = item.edit_if_at(path)) {
            fill(*reference, "apiVersion", "v1");
        }
    }
}

void default_probe(Value &probe) {
    for (const Member &count : Value::wrap(admission::probe_defaults)) {
        if (!probe[count.key()]) {
            probe.set(count.key(), count);
        }
    }
    if (Value *http = probe.edit_if("httpGet")) {
        fill(*http, admission::http_get_defaults);
    }
    if (Value *grpc = probe.edit_if("grpc")) {
        fill(*grpc, "service", "");
    }
}

void default_container(Value &container) {
    fill(container, admission::container_defaults);
    ensure_object(container, "resources");
    for (Value &port : container.edit_each("ports")) {
        fill(port, "protocol", "TCP");
    }
    default_field_references(container, "env", "valueFrom.fieldRef");
    for (const std::string_view type : admission::probes) {
        if (Value *probe = container.edit_if(type)) {
            default_probe(*probe);
        }
    }
}

void default_volume(Value &volume) {
    if (volume.size() == size_t(volume.has("name"))) {
        ensure_object(volume, "emptyDir");
    }
    for (const std::string_view type : admission::file_volumes) {
        if (Value *source = volume.edit_if(type)) {
            fill(*source, admission::file_volume_defaults);
        }
    }
    if (Value *host_path = volume.edit_if("hostPath")) {
        fill(*host_path, "type", "");
    }
    default_field_references(volume, "downwardAPI.items", "fieldRef");
    for (Value &source : volume.edit_each("projected.sources")) {
        default_field_references(source, "downwardAPI.items", "fieldRef");
        if (Value *token = source.edit_if("serviceAccountToken")) {
            fill(*token, "expirationSeconds", uint32_t(limits::token_seconds));
        }
    }
    if (Value *claim = volume.edit_if_at("ephemeral.volumeClaimTemplate")) {
        fill(claim->edit("spec"), "volumeMode", "Filesystem");
    }
}

// Lets a pod stay for a while on a node with this taint, like Kubernetes' plugin DefaultTolerationSeconds.
void default_toleration(Value &tolerations, std::string_view taint) {
    for (const Value &toleration : tolerations) {
        const Value &key = toleration["key"], &effect = toleration["effect"];
        if ((!key || key == taint) && (!effect || effect == "NoExecute")) {
            return;
        }
    }
    tolerations.push(make_json("{key:$,operator:'Exists',effect:'NoExecute',tolerationSeconds:$}", taint,
                               uint32_t(limits::pod_not_ready_toleration_s)));
}

// Copies limits to missing requests, and returns the QoS class.
const char *default_requests(Value &pod) {
    bool has_any = false, is_guaranteed = true;
    for (const char *list : container_lists) {
        for (Value &container : pod.edit_each(list)) {
            Value &resources = container.edit("resources");
            for (const Member &limit : resources["limits"]) {
                resources.edit("requests").set_default(limit.key(), limit);
            }
            for (const char *name : {"cpu", "memory"}) {
                const Value &request = resources["requests"][name];
                has_any = has_any || request;
                is_guaranteed = is_guaranteed && request && request == resources["limits"][name];
            }
        }
    }
    return !has_any ? "BestEffort" : is_guaranteed ? "Guaranteed" : "Burstable";
}

// serviceAccount is the deprecated alias of serviceAccountName.
void default_account(Value &spec, std::string_view otherwise) {
    const Value &name = spec["serviceAccountName"], &alias = spec["serviceAccount"];
    if (const Value account = name ? name : alias ? alias : Value(otherwise)) {
        spec.set("serviceAccountName", account);
        spec.set("serviceAccount", account);
    }
}

} // namespace

void default_template(Value &pod_template) {
    Value &spec = pod_template.edit("spec");
    fill(spec, admission::pod_spec_defaults);
    fill(spec, "terminationGracePeriodSeconds", uint32_t(limits::pod_termination_grace_s));
    fill(spec, "schedulerName", names::scheduler_name);
    ensure_object(spec, "securityContext");
    for (const char *list : container_lists) {
        for (Value &container : pod_template.edit_each(list)) {
            default_container(container);
        }
    }
    for (Value &volume : spec.edit_each("volumes")) {
        default_volume(volume);
    }
    default_account(spec, "");
}

void default_admitted(Value &spec) {
    fill(spec, admission::pod_defaults);
    default_account(spec, names::service_account);
}

void default_pod(Value &pod) {
    default_template(pod);
    default_admitted(pod.edit("spec"));
    default_toleration(pod.edit_at("spec.tolerations"), names::taint_not_ready);
    default_toleration(pod.edit_at("spec.tolerations"), names::taint_unreachable);
    pod.edit("status").set_default("phase", "Pending");
    pod.set_at("status.qosClass", default_requests(pod));
}

} // namespace kube32::api
