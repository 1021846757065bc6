// Tracks which nodes have renewed their Lease recently, by the monotonic clock alone.
#pragma once

#include "kube32/api/cluster.hpp"

namespace kube32::api {

class NodeLiveness final : public Component {
  public:
    explicit NodeLiveness(Cluster &cluster);

    // Leases are not persisted. After a restart, a node that had joined before (`known`) counts as alive
    // until it has had time to renew.
    bool alive(std::string_view name, bool known) const;
    // Counts a node as alive from now on.
    void saw(std::string_view name);
    // Whether a node has been silent for so long that it has fenced its pods.
    bool is_lost(std::string_view name) const;

    void changed(Kind kind, const Value &old, const Value &now) override;

  private:
    bool has_expired(const Value &time_ms) const;

    async::Loop &loop_;
    const uint64_t started_ms_;
    Value seen_;  // the time of the last renewal, by node
    Value heard_; // the same, including Leases that were deleted since
};

} // namespace kube32::api
