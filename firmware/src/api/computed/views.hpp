// Endpoints, EndpointSlices and ReplicaSets. They are computed from Services, Deployments and pods, and live
// in the store without being journaled. Nothing in the control plane depends on them.
//
// A change only marks its source. The next reader computes it, or a background task does so for watches.
#pragma once

#include "kube32/api/cluster.hpp"
#include "kube32/async/signal.hpp"

namespace kube32::api {

class Views final : public Component {
  public:
    explicit Views(Cluster &cluster);
    void changed(Kind kind, const Value &old, const Value &now) override;
    void set_api_server(std::string_view host, uint16_t port);

  private:
    void mark(Kind kind, Arg key);
    async::Task<void> compute_in_background();
    bool compute_next();
    Value computed_from(Kind kind, std::string_view source_key) const;
    void erase(const Value &object);
    // Stores an object that was computed from `source`.
    void put(const Value &source, const Value &object);

    void compute_endpoints(const Value &service);
    void compute_slices(const Value &service, Value &groups);
    void compute_replica_sets(const Value &deployment);

    Cluster &cluster_;
    async::Signal due_;
    Value marked_;     // keys of sources: KIND/NAMESPACE/NAME
    Value incomplete_; // the same, where an object did not fit into cluster_computed_bytes
    Value api_server_;
    size_t bytes_ = 0;
    // While a source is computed: its earlier objects that were not computed again so far.
    Value stale_;
    bool has_failed_ = false;
};

// Replaces a built value by its text, which takes a fraction of the memory.
Value compacted(const Value &value);

} // namespace kube32::api
