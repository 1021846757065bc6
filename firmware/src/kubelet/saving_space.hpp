// Whether the state that a reboot saves fits in flash.
#pragma once

#include "modules.hpp"
#include "registry.hpp"

#include <string>
#include <vector>

namespace kube32::kubelet {

struct SavingSpace {
    uint64_t needed_bytes = 0;
    uint64_t free_bytes = 0;
    // The fewest pods without whose state the rest fits, as NAMESPACE/NAME. Empty if everything fits.
    std::vector<std::string> excess;
};

// `skipped` has the NAMESPACE/NAME of the pods that will not be saved, with commas between them. If the flash
// is too full, modules that no pod uses are deleted first. A file of `reserved_bytes` is written before the
// pods are saved.
SavingSpace check_saving_space(const Registry &registry, Modules &modules, std::string_view skipped,
                               uint64_t reserved_bytes = 0);

// The order in which a node that stops saves its pods. Drivers come last, because a pod's running call would
// wait for a frozen Device, and fail or miss its own freeze.
std::vector<PodPtr> in_saving_order(const Registry &registry);

// Whether such a list has the pod.
bool is_listed(const PodWorker &pod, std::string_view list);

} // namespace kube32::kubelet
