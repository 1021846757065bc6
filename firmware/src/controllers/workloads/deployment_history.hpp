// The revisions of a Deployment, which are stored in status.history. Each stands for a ReplicaSet.
#pragma once

#include "pods.hpp"

namespace kube32::controllers {

struct Revision {
    Value row;            // its entry of status.history, as it was read
    int64_t replicas = 0; // how many pods it should have
    PodList pods;         // those that are active and not terminating
    int serving = 0;      // how many of them are available
    bool has_terminating = false;

    const Value &hash() const { return row["hash"]; }
    int64_t number() const { return row["revision"].integer(); }
    bool is_older_than(const Revision &other) const;
    // Surplus pods are deleted one at a time, and must not count meanwhile.
    int64_t available() const { return std::min<int64_t>(serving, replicas); }
    Value new_row() const;
};

using Revisions = std::vector<Revision *>;
// Stable.
void sort_revisions(Revisions &revisions, bool (*less)(const Revision &, const Revision &));

class DeploymentHistory {
  public:
    explicit DeploymentHistory(const Value &deployment);
    ~DeploymentHistory();

    // The hashes that the Deployment's pods may have, as an array.
    Value hashes() const;
    // Assigns a pod to its revision.
    void add(const OwnedPod &pod);
    // Makes the current revision the newest, with the current change cause.
    void renumber();
    // Adds the current revision to the history if it is missing.
    void begin();
    // Removes unused old revisions that exceed revisionHistoryLimit or deployment_history_bytes.
    void trim();
    // The new status.history. If it is too large, templates are left out, the newest first.
    Value rows() const;
    int64_t total_replicas() const;

    Revisions revisions;         // by number
    Revision *current = nullptr; // of spec.template
    bool has_current = false;    // whether that is among the revisions

  private:
    size_t bytes() const;

    const Value &deployment_;
    std::vector<Revision> storage_;
};

} // namespace kube32::controllers
