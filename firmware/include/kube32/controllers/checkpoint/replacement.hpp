// W2 as controllers write it: the pod is replaced only in the run in which it was seen.
#pragma once

#include "kube32/api/cluster.hpp"

namespace kube32::controllers {

enum class Require : uint8_t { nothing, lost_source, schedulable_target };

// `node` "" leaves the choice to the scheduler, `checkpoint` "" starts the pod without state. 404 or 409 if a
// precondition does not hold; step::failed if the new pod is refused.
api::Failure replace(api::Cluster &cluster, const Value &pod, std::string_view node,
                     std::string_view checkpoint, Require require = Require::nothing,
                     Value *replaced = nullptr);

// How a pod continues whose state is gone or unusable: from its latest periodic checkpoint, unless that is
// the one that failed, or else without state.
struct Fallback {
    Fallback(const api::Cluster &cluster, const Value &pod, std::string_view why);
    std::string node; // its own if that is Ready
    std::string checkpoint;
    std::string message;
};

bool is_ready(const api::Cluster &cluster, std::string_view node);

} // namespace kube32::controllers
