// Takes commands and messages to pods: in order for each pod, and without one pod delaying those of other
// nodes. As in mqtt/courier.py.
#pragma once

#include "link.hpp"

#include "kube32/api/nodes/kubelets.hpp"

#include <list>

namespace kube32::mqtt {

class Courier {
  public:
    Courier(api::Cluster &cluster, Link &link) : cluster_(cluster), link_(link), tasks_(cluster.loop) {}

    // Runs `work` after the earlier work for `target`, such as "pod default/web". Work that does not fit in
    // the queue, or is not done within deliver_ms, is dropped with a warning.
    void add(std::string_view target, size_t bytes, async::Task<void> work, bool is_retained = false);
    // Runs `work` outside the queues, until cancel().
    void spawn(async::Task<void> work) { tasks_.spawn(std::move(work)); }
    void cancel();

    // One request to a kubelet, never repeated. A body makes it a POST. The arguments must outlive the task.
    struct Reply {
        uint32_t status = 0;
        Value body;
        bool was_refused = false; // no pod has seen the request
    };
    async::Task<Reply> ask(std::string_view node, std::string_view path,
                           std::optional<std::string_view> body = {});

  private:
    struct Job {
        async::Task<void> work;
        size_t bytes;
        uint64_t until_ms;
    };
    struct Lane {
        std::string target;
        std::list<Job> jobs = {};
        size_t bytes = 0;
    };
    // One request at a time, because each further one would need a TLS handshake.
    struct NodeTurn {
        NodeTurn(async::Loop &loop, std::string_view name) : node(name), turn(loop) {}
        std::string node;
        async::Turn turn;
    };
    async::Task<void> drain(std::list<Lane>::iterator lane);
    async::Turn &turn_of(std::string_view node);

    api::Cluster &cluster_;
    Link &link_;
    std::list<NodeTurn> turns_;
    std::list<Lane> lanes_;
    async::Tasks tasks_;
};

} // namespace kube32::mqtt
