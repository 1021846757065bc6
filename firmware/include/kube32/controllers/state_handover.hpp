// Copies a workload's newest saved state to a node before its next pod gets there (docs/internals/moves.md).
//
// The newest copy is on the node where the workload last ran. Generations decide only if that node is
// unknown, because a pod that started with an old generation may have saved since.
#pragma once

#include "kube32/controllers/controller.hpp"

namespace kube32::controllers {

// Shared by the scheduler and the Deployment controller, which places pinned pods itself.
class StateHandover final : public Controller {
  public:
    explicit StateHandover(api::Cluster &in);

    // Starts the copy that the pod needs on `target`, if any. The pod need not exist yet.
    // Returns the milliseconds after which to check again, or 0 if it may go there now, with `annotations`.
    // `cause` is set for a wait that may last.
    uint32_t prepare(const Value &pod, std::string_view target, Value &annotations,
                     std::string *cause = nullptr);
    // Whether the old pod could still save state on one node while the new one starts on another.
    bool must_stop_first(const Value &deployment, const Value &old_pod) const;
    // The Deployment controller, which is told when a new pod waits for its old one to stop.
    Controller *rollouts = nullptr;

    void changed(api::Kind kind, const Value &old, const Value &now) override;
    // Records the Event of a pod that starts without its newest state.
    api::Failure reconcile(std::string_view key) override;

  private:
    Value &history_of(const Value &pod);
    Value siblings(const Value &pod) const;
    Value generations(std::string_view workload) const;
    Value sources(const Value &pod, std::string_view target);
    std::string live_node(const Value &pod) const;
    std::string node_with_newer_state(const Value &pod, bool was_scheduled) const;
    bool is_single(const Value &pod) const;
    bool has_predecessor(const Value &pod) const;
    bool must_wait_for(std::string_view source, const Value &pod, std::string_view target);
    bool is_unsettled(const Value &pod) const;
    bool needs_promotion(const Value &pod, std::string_view target) const;
    void promote(std::string_view workload, std::string &record) const;
    async::Task<void> hand_over(Value pod, std::string target);
    async::Task<Value> copy_newest(const Value &pod, std::string_view target, const Value &nodes);

    // By workload path: {last, next, missed, substitute, waived, copying, reported, prepared, until}.
    // `next` is the scheduler's choice for a pod that waits for the old one to stop. `missed` is the node
    // whose copy was out of reach, and `substitute` a checksum of the value that was used instead.
    // `waived` is the node whose copy the next pod does not wait for, because the workload ran there only
    // temporarily, or has started without that copy before.
    Value histories_;
    Value warnings_; // by pod key, the node that its Event has to name
};

} // namespace kube32::controllers
