// What kubelets have answered for one decision.
//
// Decisions are plain functions, so that nothing changes between their checks and their write. One that needs
// an answer returns the failure `pending`. Its caller awaits fetch() and runs it again from the start.
#pragma once

#include "kube32/api/cluster.hpp"

namespace kube32::api {

class NodeQueries {
  public:
    static constexpr uint32_t pending = 102;

    explicit NodeQueries(Cluster &cluster) : cluster_(cluster) {}

    // The JSON object of a GET; false for a 404, null after any other failure.
    Failure get(std::string_view node, std::string_view path, Value &into);
    async::Task<void> fetch();

  private:
    Cluster &cluster_;
    Value answers_; // by node and path
    std::string node_, path_;
};

} // namespace kube32::api
