// One Checkpoint that is being carried out.
//
// Each pass derives its step from the Pod and the Checkpoint. An operation remembers only deadlines and the
// transfer in progress, so a restart in any step is harmless.
#pragma once

#include "kube32/controllers/checkpoint/failure.hpp"
#include "kube32/controllers/checkpoint/preparation.hpp"
#include "kube32/controllers/placement_controller.hpp"

namespace kube32::controllers {

class Operation;

// Runs one operation at a time for each pod, and one snapshot at a time for each node. Its keys are uids.
class CheckpointController final : public PlacementController {
  public:
    explicit CheckpointController(api::Cluster &in);
    ~CheckpointController() override;

  private:
    friend class Operation;
    void changed(api::Kind kind, const Value &old, const Value &now) override;
    api::Failure sync(std::string_view uid, api::NodeQueries &queries) override;

    std::vector<std::unique_ptr<Operation>> operations_; // in the order of arrival
};

class Operation {
  public:
    Operation(CheckpointController &controller, const Value &checkpoint);
    ~Operation();

    const std::string uid, key, pod_key;

    // One pass. Sets `is_done` when nothing is left to do.
    api::Failure advance(api::NodeQueries &queries, bool &is_done);
    void wake() { controller_.add(uid); }

  private:
    using Failure = api::Failure;
    enum class Transfer : uint8_t { none, running, ended };

    // operation.cpp
    Failure carry_out(bool &is_done);
    Failure write(const Value &status);
    bool is_first() const;
    bool take_turn(std::string_view node);
    bool waits_for_call(const api::Failure &failure);
    void begin_transfer(uint32_t wait_ms);
    async::Task<void> run_transfer(async::Task<Failure> transfer);
    void end_transfer();
    void book(std::string_view source, std::string_view target = {});
    std::string_view source() const { return checkpoint_.str("status.nodeName"); }
    std::string_view target() const { return checkpoint_.str("status.targetNode"); }

    // save.cpp
    Failure save();
    Failure try_save();
    bool is_last() const;

    // move.cpp
    Failure move();
    Failure send();
    Failure freeze();
    async::Task<void> preload(std::string path);
    Failure hand_over();
    Failure fail(const Failure &failure);
    Failure announce_departure();
    Failure arrive();
    Failure end(const Value &status);

    // journey.cpp
    Failure see_through();
    void fetch_again();
    Failure find_trouble(std::string &trouble);
    Failure roll_back(const std::string &trouble);
    Failure rule_out(std::string_view trouble);
    Failure free_copy();
    bool has_target() const;
    bool has_copy() const;
    bool source_takes_back() const;
    bool may_be_drained() const;

    CheckpointController &controller_;
    api::Cluster &cluster_;
    // Set during a pass.
    api::NodeQueries *queries_ = nullptr;
    Value checkpoint_, pod_;

    const bool is_in_line_; // whether the pod's later operations wait for it
    bool has_booked_ = false;
    bool has_turn_ = false;
    std::string turn_; // the node whose turn it has or waits for
    Transfer transfer_ = Transfer::none;
    async::Task<void> task_;
    Failure transfer_failure_;
    Plan plan_;
    std::string preloaded_; // the last target that was asked to translate the module
    std::string taken_at_;
    int64_t frozen_ms_ = 0; // 0 after a restart
    int64_t retry_ms_ = 0;  // no transfer begins before
    uint8_t denials_ = 0, silences_ = 0, call_waits_ = 0;

    // While the pod is in transit.
    std::string binding_; // the uid and node that `due_ms_` is for
    int64_t due_ms_ = 0;
    int64_t source_gone_ms_ = 0;
    int64_t pause_ends_ms_ = 0;
    uint32_t pause_ms_ = 0; // before the pod returns to the scheduler once more
    bool source_has_none_ = false;
    bool doubts_snapshot_ = false; // a node has refused the snapshot itself, so the source keeps its copy
    bool was_cordoned_ = true;     // the source, before the freeze; assumed after a restart
    std::string rollback_cause_;
};

} // namespace kube32::controllers
