// One container of a pod: how it runs, ends and is started again.
//
// Two rules keep a pod from running twice, or from an older state than its clients have seen
// (docs/internals/moves.md):
// - Start: a restored container begins, and then waits. Its start is written first, and the answer says
// whether
//   the pod is this node's. Until then it serves nobody.
// - Restart: a container whose run was lost with an earlier life of the node writes its next containerID
// before
//   its first call. By it the control plane notices that a snapshot of the lost run is out of date.
#pragma once

#include "health.hpp"
#include "luggage.hpp"
#include "node.hpp"

namespace kube32::kubelet {

class PodWorker;

class Container final : public Patient {
  public:
    Container(Node &node, PodWorker &pod, JsonView spec, bool is_init);

    const std::string &name() const { return record_.container; }
    const Record &record() const { return record_; }
    Run *run() { return run_.get(); }
    std::shared_ptr<Run> kept_run() const { return run_; }
    std::shared_ptr<Log> log() const { return log_; }
    std::shared_ptr<Log> previous_log() const { return previous_log_; }
    uint64_t memory_bytes() { return run_ && !run_->has_ended() ? run_->memory_bytes() : 0; }

    // Who gets memory first (container_admission.cpp).
    enum class Precedence : uint8_t { none, has_hardware, has_run, has_run_with_hardware };
    Precedence precedence() const;
    bool outranks(Precedence other) const;
    // What it will take from the pod budget, if it has none now and is going to start.
    uint64_t promised_bytes() const;
    bool is_translating() const { return is_translating_; }

    void start();
    // Runs an init container to its end; whether it ended well.
    async::Task<bool> run_init();
    // An init container of a restored pod ran where the pod began.
    void skip();
    // No call begins after this. One that runs may end within the grace period.
    async::Task<void> end(uint64_t grace_ms);
    void wait(std::string_view reason, std::string why = {}) {
        record_.wait(std::string(reason), std::move(why));
    }

    // The pod has changed: a start that waits is tried again, and another image is started.
    void nudge();
    // Readiness may differ after a freeze or a thaw.
    void refresh();
    bool date_start() { return record_.date_start(); }
    // Records an Event and a line of the node's log if a freeze has ended an outbound call.
    void report_ended_call();
    // Puts beside the frozen run's state what goes with it. Returns what keeps it from moving, and
    // whether that is only the size of its volumes.
    std::vector<std::string> pack(bool &is_only_too_large);
    // The memory that this takes at most.
    size_t luggage_bytes() const;
    size_t saved_config_bytes() const;
    // Whether its state is only on disk, in `kept_file`: it waits for memory, say.
    bool is_on_disk() const { return is_kept_ && run_ == nullptr; }
    std::string kept_file() const;

    // --- a held copy ---
    bool has_served() const { return has_served_; }
    // It is another pod's from now on, which has not started yet.
    void become();
    // Writes that the pod goes on here. False: it is somebody else's again.
    async::Task<bool> come_back();

    // --- a node that stops ---
    // Saves the state for the node's next life; why not, or nothing.
    async::Task<std::string> keep();
    bool has_snapshot() const;

  private:
    // --- Patient ---
    void health_changed() override;
    void unhealthy(std::string message) override;
    void end_for_health(std::string told, std::string cause, uint64_t grace_ms) override;
    void hook_failed(std::string cause) override;

    JsonView spec() const;
    size_t module_source() const; // a hash of its image and inline module
    std::string part() const;     // of the pod's object, as Events name it
    std::string mark_file() const;
    std::string reason_file() const;
    std::string config_file() const;
    void store_config();
    void load_config();
    async::Task<std::string> save();
    void take_former_life();
    async::Task<void> live();
    async::Task<bool> wait_before_restart();
    async::Task<void> wait_for_rescue();
    async::Task<std::optional<Exit>> start_until_running();
    void note_short_run();
    async::Task<ModulePtr> load_module();
    async::Task<void> wait_for_translations();
    async::Task<std::optional<Exit>> start_run(ModulePtr module);
    async::Task<std::optional<Exit>> fill(Run &run, Unpacked &had, Obstacle &obstacle);
    async::Task<std::optional<Exit>> fetch(Run &run, std::string checkpoint, Obstacle &obstacle);
    async::Task<std::optional<Exit>> surround(Run &run, Unpacked &had, Obstacle &obstacle);
    async::Task<bool> announce(std::string digest, uint32_t count);
    async::Task<void> admit(Run &run);
    async::Task<void> renew_files();
    async::Task<void> end_run(uint64_t grace_ms);
    async::Task<void> end_soon(Run &run, uint64_t grace_ms);
    void show(const Obstacle &obstacle);
    Obstacle memory_obstacle(const wasm::Module &module, std::optional<uint64_t> limit);
    Obstacle socket_shortage() const;
    // Whether it has run here, and the pod budget still has its place.
    bool is_owed_memory() const;
    void on_end(Exit exit);
    Exit with_last_words(Exit exit);
    void tell_started();
    void tell_lost(std::string_view cause);

    Node &node_;
    PodWorker &pod_;
    Record record_;
    std::shared_ptr<Log> log_;
    std::shared_ptr<Log> previous_log_;
    Config config_; // of the run
    ProgramPtr program_;
    std::unique_ptr<Mounted> mounted_;
    std::shared_ptr<Run> run_; // who waits for it to freeze, or sends its state, keeps it
    size_t started_with_ = 0;  // its `module_source`
    std::string verdict_;      // why the run is ended for its health
    std::string loss_;         // why the state of the node's last life is gone
    bool is_kept_ = false;     // the state lies on disk since the node stopped
    bool has_run_ = false;     // under the pod's uid: the next run is a restart
    bool has_served_ = false;
    bool has_config_ = false;         // of an earlier run
    bool is_config_unstored_ = false; // `store_config` lacked memory
    bool is_lost_ = false;            // the last run, with the node's last life
    bool is_cut_off_ = false;         // the connection broke while the state arrived
    bool is_renewing_ = false;
    bool has_stopped_well_ = false;          // its preStop hook was begun, which happens once
    bool is_translating_ = false;            // it has a precedence, and loads its module
    bool is_charged_ = false;                // a start has taken its memory, and `run_` is not set yet
    std::optional<uint64_t> reserved_bytes_; // the linear memory that its module starts with, once known
    uint64_t back_off_ms_ = 0;
    async::Signal nudged_;
    async::Signal over_; // no run follows
    Health health_;
    async::Tasks run_tasks_; // of one run
    async::Tasks tasks_;
};

} // namespace kube32::kubelet
