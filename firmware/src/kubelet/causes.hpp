// The causes that a kubelet reports to the control plane.
#pragma once

#include "kube32/base/error.hpp"

namespace kube32::kubelet {

// Its name in contract/messages/causes.yaml; empty for a cause that stays on the node.
std::string_view reported_name(ErrorCause cause);

} // namespace kube32::kubelet
