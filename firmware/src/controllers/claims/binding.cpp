// Finds the claims of pods and binds them to nodes.
#include "kube32/controllers/claims/binding.hpp"

#include "kube32/generated/events.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_workloads.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::controllers::claims {

using namespace api;

namespace {

Value claim_for(const Cluster &cluster, const Value &pod, const Member &use) {
    return cluster.get(Kind::PersistentVolumeClaim, namespace_of(pod), use.key());
}

std::string volume_name(const Value &claim, Arg node) {
    return cat(node, "-pvc-", uid_of(claim));
}

// A volume that a user named is not ours to create.
bool can_be_bound(const Value &claim) {
    const Value &named = claim.at("spec.volumeName");
    return is_ours(claim) && (!named || (holder(claim) && named == volume_name(claim, holder(claim))));
}

} // namespace

Value of(const Value &pod) {
    Value uses;
    for (const Value &volume : pod.at("spec.volumes")) {
        if (volume.has("persistentVolumeClaim")) {
            uses.edit(volume.str("persistentVolumeClaim.claimName"));
        } else if (volume.has("ephemeral")) {
            uses.set(cat(name_of(pod), "-", volume["name"]), Value::object())
                .update(volume.at("ephemeral.volumeClaimTemplate"));
        }
    }
    return uses;
}

const Value &holder(const Value &claim) {
    return annotation(claim, names::ann_selected_node);
}

bool is_ours(const Value &claim) {
    const Value &name = claim.at("spec.storageClassName");
    return name.is_null() || name == names::storage_class;
}

std::string problem(const Cluster &cluster, const Value &pod) {
    namespace why = text::scheduling;
    for (const Member &use : of(pod)) {
        const Value claim = claim_for(cluster, pod, use);
        if (!claim) {
            return say(use.is_null() ? why::claim_missing : why::claim_ephemeral, use.key());
        }
        if (!use.is_null() && !claim.at("metadata.ownerReferences").find("uid", uid_of(pod))) {
            return say(why::claim_not_owned, use.key(), name_of(pod));
        }
        if (is_deleting(claim)) {
            return say(why::claim_deleting, use.key());
        }
        if (!claim.is("status.phase", "Bound") && !can_be_bound(claim)) {
            return say(why::claim_unbound);
        }
    }
    return {};
}

bool are_made(const Cluster &cluster, const Value &pod) {
    for (const Member &use : of(pod)) {
        if (!claim_for(cluster, pod, use)) {
            return true;
        }
    }
    return false;
}

Value nodes(const Cluster &cluster, const Value &pod) {
    Value found;
    for (const Member &use : of(pod)) {
        const Value claim = claim_for(cluster, pod, use);
        if (holder(claim) && !found.contains(holder(claim))) {
            found.push(holder(claim));
        }
    }
    return found;
}

Failure bind_claim(Cluster &cluster, const Value &claim, std::string_view node) {
    if (!claim || claim.is("status.phase", "Bound") || !can_be_bound(claim)) {
        return {};
    }
    if (holder(claim) && holder(claim) != node) {
        return Failure(
            409, say(text::workloads::claim_elsewhere, namespace_of(claim), name_of(claim), holder(claim)));
    }
    // The node comes first: if the rest fails, the next attempt finds the same node.
    const std::string volume = volume_name(claim, node);
    K32_TRY(cluster.patch(claim,
                          make_json("{metadata:{annotations:{$:$}},spec:{volumeName:$,storageClassName:$}}",
                                    names::ann_selected_node, node, volume, names::storage_class)));
    K32_TRY(cluster.patch_status(claim, make_json("{phase:'Bound',accessModes:$,capacity:$}",
                                                  claim.at("spec.accessModes"),
                                                  claim.at("spec.resources.requests"))));
    cluster.event(claim, names::event_component_claims, events::ProvisioningSucceeded, volume);
    return {};
}

Failure bind(Cluster &cluster, const Value &pod, std::string_view node) {
    for (const Member &use : of(pod)) {
        K32_TRY(bind_claim(cluster, claim_for(cluster, pod, use), node));
    }
    return {};
}

} // namespace kube32::controllers::claims
