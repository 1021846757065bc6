// The data of a control plane's image, in the inactive OTA slot.
#pragma once

#include "kube32/kubelet/firmware.hpp"

namespace kube32::board {

// Only the node's task may call this function, and only in an image that has the control plane.
kubelet::ImageData &image_data();

} // namespace kube32::board
