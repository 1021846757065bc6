// Pins every pod to the digests of its modules, so that a new version of a Module never changes a pod that
// runs or moves. Workloads record in their status the digests that their template named when it was new.
#pragma once

#include "kube32/api/cluster.hpp"

namespace kube32::api {

class Cursor;

// The digest in an image such as echo@sha256:...; "" if there is none.
std::string_view digest_in(std::string_view image);
// The name of the Module that an image refers to; "" if it cannot refer to one.
std::string module_of(std::string_view image);
// Whether an annotation pins a module, and the name of the one that pins a container's.
bool is_pin(std::string_view annotation);
std::string pin_of(const Value &pod, const Value &container);

// Pins a new pod. An image without a module stays unpinned; the kubelet pins it when the pod starts.
void pin_module(const Cluster &cluster, Value &pod);
// Pins changed images. Other containers keep their module, even if the client dropped the annotation.
void pin_changed(const Cluster &cluster, const Value &old, Value &pod);
// Raises kube32.io/min-release to what the pod's pinned modules need.
void note_min_release(const Cluster &cluster, Value &pod);
// An array of the paths of what names another module than before.
Value changed_images(const Value &old, const Value &pod);
// Checks that a pod or template with an inline image has its module.
void check_modules(const Cursor &pod);
// Refuses changes of pins. For updates that leave the images as they are.
void check_pins(const Cursor &pod, const Value &old);

// Records digests in the status of a DaemonSet or Job, and in the revisions of a Deployment.
void note_modules(const Cluster &cluster, const Value &old, Value &workload);
void note_revisions(const Cluster &cluster, Value &deployment);

} // namespace kube32::api
