// Whether a pod can run on a node: node affinity, taints and tolerations, capabilities and storage.
// A pod template works in place of a pod. For a nodeSelector, see api::has_labels.
#pragma once

#include "kube32/api/objects.hpp"

namespace kube32::controllers {

bool matches_required_affinity(const Value &node, const Value &pod);
// The sum of the weights of the preferred terms that the node matches.
int preferred_weight(const Value &node, const Value &pod);
// The pod's first toleration of the taint; null if it has none.
const Value &toleration_of(const Value &pod, const Value &taint);
bool tolerated(const Value &pod, const Value &taint);
// An array of the NoSchedule and NoExecute taints that keep the pod off the node.
Value untolerated_taints(const Value &node, const Value &pod);
// The number of PreferNoSchedule taints that the pod does not tolerate.
int soft_taints(const Value &node, const Value &pod);
// The first capability that the pod adds and the node lacks; "" if it has all.
std::string_view missing_capability(const Value &node, const Value &pod);
bool lacks_storage(const Value &node, const Value &pod);
// The bytes for files if the node's storage is in flash, and otherwise 0.
int64_t flash_capacity(const Value &node);
bool runs_firmware(const Value &node);
// The reference to the pod's stored Python program; empty if it has none.
std::string_view stored_program(const Value &pod);
// The requested amounts, with the memory that the node charges for their sockets.
Value with_socket_charge(const Value &requested, const Value &node);
// Whether a node has changed in a way that matters to scheduling. Heartbeats do not.
bool offer_changed(const Value &old, const Value &now);
// Whether the node's Lease has expired. Only the control plane sets Ready to Unknown.
bool is_lost(const Value &node);

} // namespace kube32::controllers
