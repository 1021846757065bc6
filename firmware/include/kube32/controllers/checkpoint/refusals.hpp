// Tells a node's limits from defects of a snapshot. Only a defect lets a pod restart without its state.
//
// Nodes report both as RestoreError, with a cause.
#pragma once

#include "kube32/api/nodes/queries.hpp"

namespace kube32::controllers {

// Whether the restore has failed on a limit that another node may not have.
bool hit_node_limit(const Value &pod);
// Whether the snapshot that the pod's node has refused is still of use.
api::Failure may_restore_elsewhere(api::Cluster &cluster, api::NodeQueries &queries, const Value &pod,
                                   bool &may);
// Whether a Checkpoint has failed only because the pod holds more than its node can save, or because the
// target would miss an object or a key.
bool has_fixable_blockers(const Value &checkpoint);
// Whether a Checkpoint has failed because the pod's node had no memory for the snapshot.
bool failed_for_memory(const Value &checkpoint);
// The message of a node that waits for a ConfigMap, a Secret or one of their keys; "" if it does not.
std::string_view input_missing(const Value &pod);

} // namespace kube32::controllers
