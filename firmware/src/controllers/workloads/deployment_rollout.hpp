// Decides how many pods each revision of a Deployment should have, as Kubernetes does.
#pragma once

#include "deployment_history.hpp"

namespace kube32::controllers {

class Rollout {
  public:
    Rollout(const Value &deployment, DeploymentHistory &history);

    // Changes the sizes of the revisions by one step. With `must_stop_first`, it is a step of Recreate.
    void step(bool has_old_pods, bool must_stop_first);

    const bool is_paused;
    const int64_t replicas;
    int64_t most;  // with maxSurge
    int64_t least; // without maxUnavailable

  private:
    void resize(Revision &revision, int64_t size);
    bool stop_old();
    void scale(Revisions active);
    void scale_in_proportion(Revisions &active);
    bool grow();
    void shrink();

    const bool is_rolling_;
    DeploymentHistory &history_;
    Revision &current_;
    Revisions old_; // the oldest first
};

} // namespace kube32::controllers
