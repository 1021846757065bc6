// No controller has run yet, so a pod is checked against its owner, which may have been edited or deleted
// just before the power cut.
#include "control_plane_early.hpp"

#include "kube32/api/cluster.hpp"
#include "kube32/api/formats/policies.hpp"
#include "kube32/api/objects.hpp"
#include "kube32/controllers/device_labels.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::node {

namespace {

// Null unless the pod's controller is of this kind, exists and is not being deleted.
Value live_owner(const Store &store, const Value &pod, api::Kind kind) {
    const Value &reference = api::controller_of(pod);
    const std::string key = api::resource_of(kind).key(api::namespace_of(pod), reference.str("name"));
    Value owner = api::value_of(store.get(key));
    const bool is_live = owner && reference.is("uid", api::uid_of(owner)) && !api::is_deleting(owner);
    return is_live ? owner : Value();
}

// A driver reaches the network only through a capability, and its Secret comes from the API server.
bool is_local_driver(const Value &pod, const Value &device) {
    const Value &container = pod.at("spec.containers").item(0);
    const bool is_local = !container.has("securityContext") && !container.has("envFrom");
    const std::string_view generation = api::labels_of(pod)[controllers::device_generation_label].str();
    return is_local && generation == device.str("metadata.generation");
}

// `summary` is the rules' ConfigMap, which names a time zone only if they use the clock.
void add_inputs(const Value &summary, kubelet::EarlyPod &rules) {
    for (std::string_view names = summary.str("data.devices"); !names.empty();) {
        rules.drivers.push_back(cat(consume_until(names, ','), "-driver"));
    }
    rules.needs_clock = summary["data"].has("timezone");
}

} // namespace

std::vector<kubelet::EarlyPod> early_pods(const Store &store, std::string_view node) {
    std::vector<kubelet::EarlyPod> found;
    const std::vector<EntryPtr> entries = store.scan(api::resource_of(api::Kind::Pod).prefix);
    for (const api::Kind kind : {api::Kind::Device, api::Kind::ConfigMap}) {
        for (const EntryPtr &entry : entries) {
            const Value pod = api::value_of(entry);
            const bool should_run = pod.is("spec.nodeName", node) && !api::is_deleting(pod);
            const Value owner = should_run ? live_owner(store, pod, kind) : Value();
            const bool is_driver = kind == api::Kind::Device;
            if (!owner || !(is_driver ? is_local_driver(pod, owner) : api::is_rules_pod(pod))) {
                continue;
            }
            kubelet::EarlyPod early;
            early.object = client::Object::read_in_place(entry->value, client::Object::Owner::pod);
            if (!is_driver) {
                add_inputs(owner, early);
            }
            if (early.object != nullptr) {
                found.push_back(std::move(early));
            }
        }
    }
    return found;
}

} // namespace kube32::node
