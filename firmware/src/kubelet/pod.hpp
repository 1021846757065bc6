// One pod on this node: its containers from start to end, what the API server knows of it, its moves.
#pragma once

#include "container.hpp"

#include "kube32/formats/sha256.hpp"
#include "kube32/generated/names.hpp"

#include <memory>
#include <optional>

namespace kube32::kubelet {

// The Checkpoint for which a pod is held frozen. Its uid too, since names come again.
struct Hold {
    std::string checkpoint;
    std::string uid;
    bool operator==(const Hold &) const = default;
};

// Whether the API server has no such object, or not for this node any more.
inline bool is_gone(const client::Answer &answer) {
    return answer.is(403) || answer.is(404);
}

class PodWorker {
  public:
    PodWorker(Node &node, client::ObjectPtr pod);

    const client::ObjectPtr &pod() const { return pod_; }
    const std::string &uid() const { return uid_; }
    const std::string &space() const { return space_; }
    const std::string &name() const { return name_; }
    const std::vector<std::unique_ptr<Container>> &containers() const { return containers_; }
    // A container or init container; nullptr if there is none.
    Container *container(std::string_view name) const;
    // The run that requests go to: of the first container that takes them.
    Run *run() const;
    bool takes_events() const;
    bool deliver(const Event &event);
    bool has_channel(std::string_view name) const;
    // Records a Warning, at most one in `pod_drop_report_ms`.
    void report_dropped(std::string_view topic, std::string_view cause);
    std::vector<Event> take_late_events(); // Run::take_late_events
    // A message has come into a channel that a container may wait for.
    void stir();
    uint64_t memory_bytes() const;
    // What its containers of a higher precedence need of the pod budget to start again.
    uint64_t promised_bytes(Container::Precedence above) const;
    // Whether a container cannot start because the node lacks memory for it.
    bool waits_for_memory() const;
    bool is_finished() const;
    // Whether it counts towards the node's limit of pods.
    bool holds_slot() const { return !needs_slot_ && !is_away && !is_finished(); }
    bool is_subscribed(std::string_view topic) const;
    bool is_driver() const { return (*(*pod_)["metadata"]["ownerReferences"].begin())["kind"].is("Device"); }

    void start();
    // A newer object of the pod.
    void update(client::ObjectPtr pod);
    // The pod as the server lists it. After a crash of the control plane it may be older than the last one.
    void relisted(client::ObjectPtr pod);
    // Stops the pod, and then removes its object. `deleted` needs only the metadata.
    void begin_deletion(const client::Object &deleted);
    // The final DELETE of a pod. Its response is not kept, because it may not fit in memory.
    static async::Task<client::Answer> request_removal(client::Api &api, const client::Object &pod);
    // Ends its calls within the grace period. `is_stopped` is set then.
    void stop(uint64_t grace_ms);
    async::Signal &stopped() { return stopped_; }
    bool is_removing = false; // its final DELETE has no response yet
    bool is_stopping() const { return is_stopping_ || is_expired_; }

    // --- moves (docs/internals/moves.md) ---
    std::optional<Hold> hold;
    void hold_for(Hold checkpoint);
    // Holds a pod whose state is on disk, durably: it must not resume after a power cut either.
    Error hold_on_disk(Hold checkpoint);
    bool is_away = false; // bound elsewhere; only its copy is here
    async::Turn turn;     // who freezes the pod or looks at it
    // The version with which it came back under another uid, until the watch has caught up; else 0.
    uint64_t returned_version = 0;
    enum class Look : uint8_t { unknown, stays, goes_on, dropped };
    // Reads who owns a held pod, and acts by it. The caller has its turn.
    async::Task<Look> look();
    // Readiness may differ after a freeze or a thaw.
    void refresh();
    bool thaw(Run::Holder holder = Run::move);
    void guard();

    // --- a node that cannot renew its Lease (fence.hpp) ---
    // Whether the pod may be started elsewhere then.
    bool is_guarded() const;
    void fence(bool is_overdue);
    bool is_fenced() const;
    // Asks by a write. False: it is gone, or runs elsewhere.
    async::Task<bool> is_still_ours();

    // --- a node that stops ---
    // Nothing is written about the pod from now on, and nobody thaws it: what it did then would be lost.
    void silence() { is_silent_ = true; }
    bool is_silent() const { return is_silent_; }
    // Saves the state of its containers: the node's next life goes on with it. Returns why a state is lost, a
    // line for each container.
    async::Task<std::string> keep();
    // Whether the control plane restores the pod elsewhere when the node is lost.
    bool goes_on_elsewhere() const;
    // Freezes the pod, says so, and waits until the control plane has its snapshot. False: the control plane
    // does not respond.
    async::Task<bool> hand_in();
    async::Signal &handed_in() { return handed_in_; }
    // The pod that was held when the node stopped, if its folder says so.
    static client::ObjectPtr held_in(const std::string &folder);

    // --- a node that restarts without its control plane (pod_resume.cpp) ---
    bool is_resumable() const;
    // Call it after the endpoints have closed, when no move can take hold of the pod any more.
    void mark_resumable();
    // The pod that is marked in its folder; nullptr if there is none.
    static client::ObjectPtr resumable_at(const std::string &folder);
    // The marked pods, and those with a stored spec.
    static std::vector<client::ObjectPtr> resumable_in(const std::string &node_folder, std::string_view node);
    // Whether such a pod has this module, which the node could not download again.
    static bool resumes_with(const std::string &node_folder, std::string_view digest);
    static bool has_stored_spec(const std::string &node_folder, const std::string &uid);
    bool is_early = false;           // see roster_early.cpp
    bool is_resumed_offline = false; // its containers serve without asking the API server
    bool was_saved = false;          // it was resumed from a snapshot
    // Whether it holds hardware or is tied to this node, and so starts from its stored spec after a power
    // cut.
    bool starts_from_spec() const;
    // Call it before the pod's state leaves the node. False if the spec is still there.
    bool remove_spec();

    // --- for its containers ---
    // For what must survive a restart of the node.
    std::string folder() const;
    EmptyDirs &empty_dirs() { return empty_dirs_; }
    const std::shared_ptr<hardware::Claim> &claim() const { return claim_; }
    void add_hardware_variables(Variables &into) const;
    void has_volumes() { record_.has_volumes = true; }
    // Whether the control plane may have a periodic checkpoint of it.
    bool comes_back() const {
        return containers_.size() == 1 && pod_->has_annotation(names::ann_checkpoint_interval);
    }
    // The status has changed: it is written soon.
    void changed();
    // Writes the status as it is now until the server has answered. False: the pod is gone, or not ours; or
    // it is silent.
    async::Task<bool> settle();
    // Writes the status if the engine has changed. Only if `wasm::native::is_available`.
    void report_engine();
    // It is Failed, whatever its containers say.
    void fail() { record_.is_failed = true; }
    // It runs elsewhere.
    void give_up() { is_stopping_ = true; }
    template <size_t Fields, class... Values>
    void tell(std::string part, const events::Words<Fields> &event, const Values &...values) {
        node_.events.tell(*pod_, std::move(part), event, values...);
    }

  private:
    // Returns the previous object.
    client::ObjectPtr replace_object(client::ObjectPtr pod);
    enum class Written : uint8_t { yes, again, not_ours, invalid };

    async::Task<void> live();
    static bool is_admitted(const client::Object &pod);
    // Waits while the node is at its limit of pods. False: the pod is stopping.
    async::Task<bool> claim_slot();
    Error try_claim();
    // Waits for a test's runner, and while another pod holds a pin. False: the pod has failed or is stopping.
    async::Task<bool> claim_hardware();
    void report_waiting(std::string_view reason, std::string_view message);
    bool update_engine(); // in `record_`; returns whether it has changed
    bool is_misreported() const;
    void reconcile();
    async::Task<void> repair_status();
    async::Task<void> write_status();
    async::Task<Written> send_status();
    async::Task<void> delete_gracefully(int64_t grace_s);
    async::Task<void> remove_object();
    async::Task<void> end_all(uint64_t grace_ms);
    async::Task<void> stop_now(uint64_t grace_ms);
    async::Task<void> expire(uint64_t after_ms);
    void watch_deadline();
    void tell_guarded();
    std::string hold_file() const { return folder() + "/held.json"; }
    Error note_hold();
    void unmark_resumable();
    // Stores the spec of a running pod that `starts_from_spec` if it has changed, and removes any other.
    void store_spec();
    void become(client::ObjectPtr pod);
    async::Task<bool> come_back();

    Node &node_;
    client::ObjectPtr pod_;
    const std::string space_;
    const std::string name_;
    std::string uid_;
    PodRecord record_;
    EmptyDirs empty_dirs_;
    std::shared_ptr<hardware::Claim> claim_; // shared with its runs
    bool has_checkpoint_ = false; // a periodic one was taken, perhaps before the watch told of the interval
    bool has_topics_ = false;
    bool is_silent_ = false;
    bool needs_slot_ = false;
    bool is_started_ = false; // not while it is held and lies on disk since the node stopped
    uint64_t next_drop_report_ms_ = 0;
    int64_t deadline_s_ = 0; // activeDeadlineSeconds, as it is watched

    std::optional<Digest> sent_; // of the last status that the server has
    bool is_doubted_ = false;    // whether the pod is ours: the status is written also if the server has it
    bool is_changed_ = false;
    bool is_writing_ = false;
    bool is_repairing_ = false;
    Written written_ = Written::yes;
    async::Signal clean_; // nothing is left to write

    async::Signal handed_in_;
    async::Signal stopped_;
    bool is_stopping_ = false;
    bool is_expired_ = false; // it ran for longer than activeDeadlineSeconds
    bool is_removed_ = false; // its final DELETE has had a response
    std::vector<std::unique_ptr<Container>> init_containers_;
    std::vector<std::unique_ptr<Container>> containers_;
    async::Tasks deadline_;
    async::Tasks tasks_;
};
using PodPtr = std::shared_ptr<PodWorker>;

} // namespace kube32::kubelet
