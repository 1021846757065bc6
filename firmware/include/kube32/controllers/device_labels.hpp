// Labels that the Device controller gives a driver's pod.
#pragma once

namespace kube32::controllers {

// The generation of the Device from which the pod was made.
inline constexpr char device_generation_label[] = "pod-template-generation";

} // namespace kube32::controllers
