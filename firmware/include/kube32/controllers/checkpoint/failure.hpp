// How a step of a Checkpoint fails. These are Failures with codes beyond HTTP's, whose message and reason
// become status.message and status.reason.
#pragma once

#include "kube32/api/status.hpp"

namespace kube32::controllers {

namespace step {
enum : uint32_t {
    failed = 600,
    no_answer,   // the node did not respond as it should, which may pass
    busy,        // a call of the pod outlasted the freeze timeout
    calling,     // an outbound call did, and the pod has kept serving
    no_such_pod, // the node does not have the pod
    no_target,   // no other node takes the pod now
    no_space,    // the snapshot pool is full, and the node holds the pod frozen
    other_pod,   // another pod has the name by now
};
}

// Names every blocker.
api::Failure blocked(const Value &blockers, uint32_t code = step::failed);
Value blockers_in(const api::Failure &failure);
// Whether the step is to be repeated: a query is pending, or the server is busy or at fault.
bool is_temporary(const api::Failure &failure);
// 404 or 409: something was faster than the step.
bool is_outdated(const api::Failure &failure);
// The status of a Checkpoint that has failed for this reason.
Value failed_status(const api::Failure &failure);

} // namespace kube32::controllers
