// Worker or control plane. The role is a setting that takes effect at boot, so an update never changes it.
#pragma once

#include "machine.hpp"

#include "kube32/storage/flash.hpp"

namespace kube32::node {

inline constexpr std::string_view worker_role = "worker";
inline constexpr std::string_view control_plane_role = "control-plane";

bool wants_control_plane(const Machine &machine);
// Why this machine cannot be a control plane, if it cannot.
Error check_control_plane(const Machine &machine);
// Stores the role for the next boot. Until then nothing is deleted, and the change can be undone.
Error set_role(Machine &machine, std::string_view role);

// At boot: whether the other role's data is still to be deleted. It stays true over a power cut until one of
// the next two functions has succeeded.
bool has_changed_role(Machine &machine);
// Deletes the worker's credentials, pods and modules below `folder`.
Error forget_worker(Machine &machine, const std::string &folder);
// Erases the cluster's objects, keys and files. The journal must not be open; nullptr: it is already gone.
Error forget_control_plane(Machine &machine, Flash *journal);

// What the console, the supervisor and a firmware trial need of a running control plane.
class ControlPlaneStatus {
  public:
    virtual ~ControlPlaneStatus() = default;
    virtual kubelet::Facts store_facts() const = 0;
    // Address, CA and admin token; empty until it serves.
    virtual kubelet::Facts kubeconfig_facts() const = 0;
    // The last authenticated request from the network, on the clock of `platform::boot_ms`; 0: none yet.
    virtual uint64_t last_request_ms() const = 0;
};

} // namespace kube32::node
