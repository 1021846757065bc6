#include "kube32/api/formats/blockers.hpp"

#include "kube32/api/admission/modules.hpp"
#include "kube32/api/data/module_store.hpp"
#include "kube32/api/formats/needs.hpp"
#include "kube32/api/formats/policies.hpp"
#include "kube32/api/formats/sockets.hpp"
#include "kube32/generated/api_migration.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::api {

namespace {

void add_grant_blockers(const Value &pod, Value &found) {
    bool has_i2c = false;
    Value containers = all_containers(pod);
    for (const Value &container : pod.at("spec.ephemeralContainers")) {
        containers.push(container);
    }
    for (const Value &container : containers) {
        Value asked;
        add_amounts(asked, amounts(container.at("resources.requests")));
        add_amounts(asked, amounts(container.at("resources.limits")));
        has_i2c |= asked.has(names::resource_i2c);
        for (const Member &resource : asked) {
            for (const std::string_view prefix : names::device_prefixes) {
                if (resource.key().starts_with(prefix) && !contract::portable_resources.has(resource.key())) {
                    push_unique(found, say(text::blockers::grant_resource, resource.key()));
                }
            }
        }
    }
    for (const Value &name : added_capabilities(pod)) {
        if (contract::hardware_capabilities.has(name.str())) {
            found.push(say(text::blockers::grant_capability, name));
        }
    }
    for (const std::string_view name : contract::i2c_annotations) {
        has_i2c |= bool(annotation(pod, name));
    }
    if (has_i2c) {
        found.push(text::blockers::grant_i2c);
    }
}

// The Module tells nothing of older or inline data. The node then finds an entry point.
void add_module_blockers(const Cluster &cluster, const Value &pod, std::string_view digest, Value &found) {
    const Value module = cluster.get(Kind::Module, {}, module_of(first_container(pod).str("image")));
    if (digest.empty() || module.is("status.sha256", digest)) {
        for (const std::string_view name : contract::entry_points) {
            if (module.at("status.exports").contains(name)) {
                found.push(say(text::blockers::entry_point, name));
                break;
            }
        }
    }
    if (!digest.empty() && !cluster.modules->has(digest)) {
        found.push(say(text::blockers::digest_missing, digest));
    }
}

} // namespace

Value blockers_of(const Value &pod, const Cluster *cluster) {
    Value found;
    add_grant_blockers(pod, found);
    for (const Value &claim : volume_claims(pod)) {
        found.push(say(text::blockers::volume_claim, claim));
    }
    for (const Value &port : sockets::all_host_ports(pod)) {
        found.push(say(text::blockers::host_port, port));
    }
    if (never_moves(pod)) {
        found.push(text::blockers::migration_never);
    }
    if (const size_t count = pod.at("spec.containers").size(); count > 1) {
        found.push(say(text::blockers::many_containers, count));
    }
    const std::string named = pinned_digest(pod);
    if (cluster != nullptr) {
        add_module_blockers(*cluster, pod, named, found);
    }
    for (const Value &status : pod.at("status.containerStatuses")) {
        const std::string_view running = after_last(status.str("imageID"), ':');
        if (running.size() == 2 * sizeof(Digest) && !named.empty() && running != named) {
            push_unique(found, say(text::blockers::digest_differs, running, named));
        }
    }
    return found;
}

std::string pinned_digest(const Value &pod) {
    return ascii_lower(annotation(pod, names::ann_wasm_sha256).str());
}

} // namespace kube32::api
