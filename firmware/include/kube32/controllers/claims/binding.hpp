// What the scheduler needs to know about PersistentVolumeClaims, which are a node's own storage. A claim is
// bound to the node that it names, or else to that of the first pod that uses it.
#pragma once

#include "kube32/api/cluster.hpp"

namespace kube32::controllers::claims {

// An object with a member for each claim of the pod: the volumeClaimTemplate of an ephemeral volume, or null.
Value of(const Value &pod);
// The node that has the claim or was chosen for it.
const Value &holder(const Value &claim);
// Whether the claim names the default storage class, or none.
bool is_ours(const Value &claim);

// Why the pod's claims keep it from every node; "" if they do not.
std::string problem(const api::Cluster &cluster, const Value &pod);
// Whether claims of the pod are missing, which the control plane will create.
bool are_made(const api::Cluster &cluster, const Value &pod);
// An array of the nodes that have claims of the pod, each once.
Value nodes(const api::Cluster &cluster, const Value &pod);
// Binds the claim to the node, unless it is bound or its volume is not ours. 409 if another node has it.
api::Failure bind_claim(api::Cluster &cluster, const Value &claim, std::string_view node);
// Binds the pod's unbound claims to the node. 409 if another node has one of them.
api::Failure bind(api::Cluster &cluster, const Value &pod, std::string_view node);

} // namespace kube32::controllers::claims
