// The base of the controllers that place and migrate pods. Their passes may need answers from kubelets.
#pragma once

#include "kube32/api/nodes/queries.hpp"
#include "kube32/controllers/controller.hpp"

namespace kube32::controllers {

class PlacementController : public Controller {
  public:
    using Controller::Controller;
    ~PlacementController() override;
    api::Failure reconcile(std::string_view key) final;

    int64_t now_ms() const;
    // Whether a time lies ahead. If so, the key is queued for then.
    bool waits_until(std::string_view key, int64_t due_ms);

  protected:
    // One pass. After NodeQueries::pending it is repeated with the answer.
    virtual api::Failure sync(std::string_view key, api::NodeQueries &queries) = 0;
    // For what no change of an object announces, such as free memory on a node.
    api::Failure poll(std::string_view key, uint32_t after_ms);
    // Queues the keys of an object's members.
    void add_keys(const Value &keys);
    void add_pods_of(const Value &node);
    api::Failure write_condition(const Value &pod, Arg type, Arg status, Arg reason, Arg message);

  private:
    async::Task<void> inquire(std::string key, api::NodeQueries queries);

    Value inquiring_; // the keys whose pass waits for a kubelet
};

} // namespace kube32::controllers
