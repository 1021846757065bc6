// Chooses nodes for pods with state: the scheduler's best node among those that can restore the pod.
//
// Nodes are queried in the scheduler's order, so a choice usually costs one request. The only failure is
// NodeQueries::pending.
#pragma once

#include "kube32/api/nodes/queries.hpp"
#include "kube32/controllers/scheduling.hpp"

namespace kube32::controllers {

class Placer final : public api::Component {
  public:
    explicit Placer(api::Cluster &cluster);

    // By pod key, the nodes on which a migrating pod counts besides the one it is bound to.
    Value bookings;

    // The footprint of the snapshot that the pod waits for, or else what it holds on its node.
    api::Failure footprint(api::NodeQueries &queries, const Value &pod, Value &into);
    // Remembers what a snapshot has shown, for the fields that the pod's node does not report.
    void note_snapshot(const Value &pod, const Value &footprint);
    // The pod's node did not restore it, and is skipped for a while.
    void note_refusal(const Value &pod, std::string_view why, bool is_transient = false);

    // Chooses until a node can restore the pod, or none is left.
    api::Failure pick(api::NodeQueries &queries, Choice &choice, const Value &footprint);
    // The best node other than the pod's own, or "" and the reason.
    api::Failure elsewhere(api::NodeQueries &queries, const Value &pod, std::string &node,
                           std::string *reason = nullptr);
    // Sets the obstacles on one node in `choice.unfit`.
    api::Failure survey(api::NodeQueries &queries, Choice &choice, const Value &footprint,
                        std::string_view node);

    void changed(api::Kind kind, const Value &old, const Value &now) override;

  private:
    bool is_current(const Value &note) const;
    Value incoming(std::string_view node, const Value &besides, const Value &capacity) const;

    api::Cluster &cluster_;
    // {footprint, snapshot, refusals} by pod key. A restart forgets them, which costs a repeated attempt.
    Value notes_;
};

} // namespace kube32::controllers
