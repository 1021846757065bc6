// Evicts a pod, as `kubectl drain` does.
//
// A pod that can migrate gets a Checkpoint. If no other node takes it now, it is saved and waits for one. Any
// other pod is deleted. Waiting and deletion need the consent of the PodDisruptionBudgets.
#pragma once

#include "kube32/api/call.hpp"
#include "kube32/api/nodes/queries.hpp"

namespace kube32::api {

// POST pods/NAME/eviction.
async::Task<Answer> serve_eviction(Call &call);

class Evictor final : public Component {
  public:
    // Sets `reason` if no other node can restore the pod now.
    using FindObstacle = Failure (*)(Cluster &cluster, NodeQueries &queries, const Value &pod,
                                     std::string &reason);
    explicit Evictor(FindObstacle find_obstacle) : find_obstacle_(find_obstacle) {}

    // Evicts the pod that the call names; without `moves` by deletion. 404, 409, 429 or pending.
    Failure evict(Call &call, NodeQueries &queries, const DeleteOptions &options, bool moves);

  private:
    Failure migrate(Call &call, NodeQueries &queries, const Value &pod, const Value &node);
    Failure check_disruption(Call &call, const Value &pod, std::string_view why, bool moves);
    void note_refusal(const Call &call, const Value &pod);
    Failure check_meant(Call &call, const Value &pod);

    const FindObstacle find_obstacle_;
    Value refused_; // {uid, node, until} by user and pod, the oldest first
};

} // namespace kube32::api
