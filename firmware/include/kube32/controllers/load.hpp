// What the other pods take of each node, as one pod that is to be placed sees it.
#pragma once

#include "kube32/api/cluster.hpp"

namespace kube32::controllers {

struct Load {
    // `bookings` has an array of node names for the key of each migrating pod.
    Load(const api::Cluster &cluster, const Value &pod, const Value &bookings);

    Value used;           // amounts by node
    Value charges;        // by node, what its pods take of a pod budget
    Value siblings;       // by node, the number of pods with the same owners
    Value tenants;        // {node, ns, labels, repels} of the pods that matter to pod affinity
    Value ports_taken_on; // the nodes on which another pod has one of the pod's host ports

  private:
    void count(const Value &pod, const Value &other, std::string_view node);

    const Value own_ports_;
};

} // namespace kube32::controllers
