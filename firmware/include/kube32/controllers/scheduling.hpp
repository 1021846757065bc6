// Chooses the node for a pod, with the rules and messages of Kubernetes' scheduler.
#pragma once

#include "kube32/controllers/load.hpp"
#include "kube32/controllers/neighbours.hpp"

namespace kube32::controllers {

// Whether the owner's template, or that of the pod's revision, names the pod's node.
bool is_pinned_by_template(const api::Cluster &cluster, const Value &pod);

// One choice for one pod, which it refers to. Set the constraints, then call choose() or Placer::pick().
class Choice {
  public:
    Choice(const api::Cluster &cluster, const Value &its_pod);
    ~Choice();
    Choice(const Choice &) = delete;
    Choice &operator=(const Choice &) = delete;

    const Value &pod;
    Value nodes;                  // all Nodes by name
    Value only;                   // the name of the one candidate, if there is just one
    Value selector;               // in addition to the pod's
    Value excluded;               // node names; at first the pod's own
    Value volumes_on;             // the nodes that hold its claims
    Value unfit;                  // by node, why it cannot restore the pod
    bool allows_cordoned = false; // if the pod tolerates the taint

    // The result: a node, or why there is none.
    std::string node;
    std::string reason;

    // Returns whether a node takes the pod.
    bool choose();
    // An array of everything that keeps the pod off one node.
    Value reasons_against(const Value &candidate) const;

  private:
    class Refusals;
    void check_rules(const Value &candidate, Refusals &found) const;
    void check_resources(const Value &candidate, Refusals &found) const;
    Value refusals(const Value &candidate, bool all) const;
    bool stays_within_floor(const Value &candidate) const;
    double free_share(const Value &candidate) const;
    void choose_among(const Value &fitting);

    const api::Cluster &cluster_;
    const Load load_;
    const Value wanted_;
    const Neighbours neighbours_;
};

} // namespace kube32::controllers
