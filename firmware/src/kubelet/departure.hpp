// Takes a node out of its cluster before it stops: its pods go on elsewhere.
#pragma once

#include "registry.hpp"

namespace kube32::kubelet {

class Departure {
  public:
    Departure(async::Loop &loop, client::Api &api, Registry &registry, std::string node)
        : loop_(loop), api_(api), registry_(registry), node_(std::move(node)) {}

    // Cordons the Node and evicts its pods, until none is left or the time is over. A budget may keep a pod
    // for a while.
    async::Task<void> run();
    bool has_begun() const { return has_begun_; }
    // Removes the marks and the cordon of an earlier departure, for a caller that cannot read the Node. A
    // cordon that a user had set stays. False: the API server did not answer, or refused.
    async::Task<bool> undo_unread();

  private:
    async::Task<std::optional<bool>> test(std::string pointer, std::string_view json);
    async::Task<std::optional<bool>> is_marked(std::string_view annotation);
    async::Task<bool> is_cordoned_by_user();
    bool is_to_leave(const PodWorker &pod) const;
    async::Task<client::Answer> evict(const PodWorker &pod);

    async::Loop &loop_;
    client::Api &api_;
    Registry &registry_;
    const std::string node_;
    bool has_begun_ = false; // the Node stays marked as such
};

} // namespace kube32::kubelet
