// What the handlers share that forward requests to kubelets.
#pragma once

#include "kube32/api/call.hpp"
#include "kube32/api/nodes/kubelets.hpp"
#include "kube32/async/signal.hpp"
#include "kube32/net/server.hpp"

namespace kube32::api {

// Events and samples use one connection to a node at a time.
struct NodeTraffic {
    NodeTraffic(async::Loop &loop, std::string_view node) : name(node), events(loop), sampling(loop) {}

    const std::string name;
    async::Turn events, sampling;
    uint64_t skipped_until_ms = 0; // after an event timed out
    uint64_t sample_expires_ms = 0;
    int64_t sampled_us = 0; // Unix time
    Value stats, earlier_stats;
};

class Forwarding final : public Component {
  public:
    explicit Forwarding(Cluster &cluster);
    void changed(Kind kind, const Value &old, const Value &now) override;

    // Whether the pod's migration ended seconds ago, so that held requests may still keep it busy.
    bool has_just_moved(Arg pod_key) const;
    std::shared_ptr<NodeTraffic> traffic_of(std::string_view node);
    // Waits until fewer than cluster_proxy_requests are forwarded to other nodes. 503 after proxy_hold_ms.
    async::Task<Failure> take_slot(std::string_view node, CountedUse &slot);

    size_t held_requests = 0, held_bytes = 0;
    size_t followed_logs = 0; // on other nodes
    Value turns;              // the number of the next pod, by the Service's key
    Value listeners;          // the pods that may receive events, by namespace; cleared when a pod changes
    Value viewed;             // [namespace, node, topics, expiry in ms] of the nodes that have viewers

  private:
    Cluster &cluster_;
    size_t forwarded_ = 0;
    async::Turn slot_queue_;
    Value moved_until_;
    std::vector<std::shared_ptr<NodeTraffic>> traffic_;
};

// Runs tasks concurrently, and cancels them when it is destroyed.
class TaskGroup {
  public:
    explicit TaskGroup(async::Loop &loop) : idle_(loop), tasks_(loop) { idle_.set(); }
    void spawn(async::Task<void> task) { tasks_.spawn(run(std::move(task))); }
    async::Signal::Wait all() { return idle_.wait(); }

  private:
    async::Task<void> run(async::Task<void> task);

    size_t running_ = 0;
    async::Signal idle_;
    async::Tasks tasks_;
};

// Marks a failure of a request that no pod has seen, so that it may be sent again.
Failure not_delivered(Failure failure);
// Copies a body to the client and adds its size to `bytes`. False if either side broke off.
async::Task<bool> copy_body(KubeletStream &from, net::Exchange &to, uint64_t &bytes);

} // namespace kube32::api
