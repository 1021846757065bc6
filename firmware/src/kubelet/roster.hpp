// The pods of this node as they come and go in the cluster, and those that it holds for others.
#pragma once

#include "registry.hpp"

#include "kube32/async/tasks.hpp"
#include "kube32/client/watch.hpp"
#include "kube32/kubelet/early_pod.hpp"

#include <set>

namespace kube32::kubelet {

class Roster final : public client::Watcher {
  public:
    Roster(Node &node, Registry &registry);

    // Starts the pods that need no control plane. Only the first call has an effect.
    void resume();
    // See Kubelet::start_early.
    void start_early(std::vector<EarlyPod> pods);
    bool is_starting_early() const;
    // What is held of the pod budget for containers of a higher precedence that have yet to start.
    uint64_t promised_bytes(Container::Precedence above) const;
    // What the pod budget is charged for Pod objects above the ordinary size.
    uint64_t object_charge() const;
    // Whether a container with a precedence is loading its module.
    bool is_translating() const;
    // Tells the pod pool how many containers run or are starting, and `more`.
    void expect_containers(size_t more) const;
    // Whether the node is below its limit of pods.
    bool has_free_slot() const;
    // Has the watch keep the same version as the pod, so that the node holds only one.
    void share(const client::ObjectPtr &object) { watch_.share(object); }
    // Follows the cluster from now on.
    void begin();
    // Connections from before may be dead: asks anew.
    void renew();
    // Drops a pod that is gone, or somebody else's. Another one of its name starts if it is here.
    void disown(const PodPtr &pod);
    // The same for a frozen copy, once PodWorker::look has found that its migration is over.
    void drop_held(const PodPtr &pod);
    // Saves the state of the pods for the node's next life; none begins from now on. Returns why one is lost,
    // a line for each container.
    async::Task<std::string> keep();

    async::Signal known;    // the pods of this node are
    async::Signal has_left; // a pod, since this was cleared

  private:
    // --- client::Watcher ---
    void changed(const client::ObjectPtr &before, const client::ObjectPtr &now) override;
    void listed() override;
    void unread(const client::ObjectPtr &summary, size_t bytes, bool is_retry) override;

    async::Task<void> report_unread(client::ObjectPtr summary, std::string message);
    async::Task<void> remove_unread(client::ObjectPtr summary);

    async::Task<void> load_early(std::vector<EarlyPod> pods);
    async::Task<void> preload_and_start(EarlyPod early);
    async::Task<void> wait_for_early_rules();
    async::Task<void> start_after_inputs(EarlyPod early);

    void put_offline(const PodPtr &pod);
    async::Task<void> resume_unless_listed();
    void sort_leftovers();
    void tell_discarded(std::string_view pod) const;
    PodPtr make_pod(const client::ObjectPtr &object) const;
    void adopt(const client::ObjectPtr &pod);
    void adopt_other(const PodWorker &pod);
    void leave(const PodPtr &pod);
    async::Task<void> retire(PodPtr pod);
    async::Task<void> start(PodPtr pod);
    PodPtr leaving(const PodWorker &pod) const;
    async::Task<void> hand_over(PodPtr pod);
    async::Task<void> look_once(PodPtr pod);
    async::Task<void> look_at_held();
    void look_at_all();

    Node &node_;
    Registry &registry_;
    client::Watch watch_;
    std::set<PodPtr> leaving_;
    bool is_keeping_ = false;
    bool has_resumed_ = false;
    bool is_loading_early_ = false;
    async::Tasks tasks_;
    async::Tasks watching_;
};

} // namespace kube32::kubelet
