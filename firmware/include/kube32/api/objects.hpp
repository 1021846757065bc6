// Readers of Kubernetes objects. A part that is missing reads as an empty one.
#pragma once

#include "kube32/formats/strings.hpp"
#include "kube32/formats/times.hpp"
#include "kube32/json/value.hpp"

#include <optional>

namespace kube32::api {

std::string_view name_of(const Value &object);
std::string_view namespace_of(const Value &object);
std::string_view uid_of(const Value &object);
// "namespace/name", or "name" for a cluster-scoped object: the key in controller queues.
std::string key_of(const Value &object);
uint64_t version_of(const Value &object);
const Value &labels_of(const Value &object);
const Value &annotation(const Value &object, std::string_view name);
// An array of the uids that a pod had before it moved, the latest first.
Value former_uids(const Value &pod);
bool is_deleting(const Value &object);
bool has_finalizer(const Value &object, std::string_view name);
// The owner reference of the object's controller.
const Value &controller_of(const Value &object);
const Value &condition(const Value &object, std::string_view type);
bool is_true(const Value &object, std::string_view type);
// Adds or replaces a condition in an array and returns it. lastTransitionTime changes with the status only.
Value &set_condition(Value &conditions, Arg type, Arg status, Arg reason, Arg message);

// Whether the pod's phase is Succeeded or Failed.
bool is_finished(const Value &pod);
std::string_view node_of(const Value &pod);
std::string_view container_id(const Value &pod);
bool has_started(const Value &pod);
// An array of the init containers followed by the containers.
Value all_containers(const Value &pod);

// Whether labels satisfy a LabelSelector (matchLabels, matchExpressions). Null selects nothing, {}
// everything.
bool selects(const Value &selector, const Value &labels);
// Whether `labels` has each member of `wanted`.
bool has_labels(const Value &labels, const Value &wanted);

// A random UUID.
std::string new_uid();

// Unix time; 0 while the wall clock is not set.
int64_t now_s();
// "" while the wall clock is not set.
std::string now_rfc3339();
// Nothing if it is not a timestamp, if the clock was not set then, or if it is not set now.
std::optional<int64_t> millis_since(std::string_view stamp);

} // namespace kube32::api
