// The checks and defaults that several kinds share.
#pragma once

#include "kube32/api/admission/problems.hpp"
#include "kube32/api/cluster.hpp"
#include "kube32/generated/api_admission.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_admission.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::api {

namespace validation = text::validation;

inline constexpr int32_t highest_port = 65535;
inline constexpr const char *container_lists[] = {"spec.initContainers", "spec.containers"};

// --- defaults.cpp ---

// Sets a field that is missing or "". `defaults` is a static JSON object of several.
void fill(Value &target, const char *key, Arg value);
void fill(Value &target, const char *defaults);
// The object at a path, which is added if it is missing.
Value &ensure_object(Value &target, const char *path);
// Appends to the list at a path, unless it has the value.
void ensure_item(Value &target, const char *path, Arg value);
// Makes a member equal to that of `from`, or erases it if `from` has none.
void copy_member(const Value &from, Value &to, std::string_view key);
// A copy of an object without some keys; {} for null.
Value without(const Value &object, WordList keys);
// Like ==, but all empty values are equal.
bool same_or_empty(const Value &a, const Value &b);
// Restores the zero values that a typed client left out, so that sending an object back changes nothing.
void keep_zeros(const Resource &resource, const Value &old, Value &object);

// --- validation ---

// Required fields and enums of everything except the status.
void check_schema(const Resource &resource, const Cursor &object);
void check_object_meta(const Resource &resource, const Cursor &metadata);
void check_labels(const Cursor &labels);
void check_annotation_keys(const Cursor &annotations);
void check_selector(const Cursor &selector);
// Whether a selector's requirement has the values that its operator needs.
void check_requirement_values(const Cursor &requirement);
// A number or a percentage, which with `of_all` is at most 100%.
void check_share(const Cursor &share, bool of_all);

// A pod or a pod template, and its parts.
void check_pod(const Cursor &pod);
void check_annotations(const Cursor &annotations);
void check_containers(const Cursor &pod);
void check_probes(const Cursor &container);
// A port's number or name.
void check_port_reference(const Cursor &port);
// The annotation kube32.io/event-stream of an Ingress or a Service.
void check_event_stream(const Cursor &object, const Value &old);
void check_volumes(const Cursor &pod);
// The fieldRef and resourceFieldRef of an environment variable or a file.
void check_downward_source(const Cursor &source, WordList field_paths);

// The annotations of the buses that a pod or a template requests. Only if its annotations differ from those
// of `old`, so that an object that is already stored can still be updated.
void check_bus_settings(const Cursor &pod, const Value &old);

inline constexpr std::string_view pod_security_label = "pod-security.kubernetes.io/enforce";
// 422 for a protection that cannot be enforced. It accepts what `old` has, so that this can be repaired.
Failure refuse_unenforced(const Resource &resource, const Value &old, const Value &object);
// 403 if its Namespace, its ServiceAccount or one of its PVCs forbids the pod.
Failure check_new_pod(const Cluster &cluster, const Value &pod);
// 403 if the pod's Namespace allows its capabilities only with the label that the update changes.
Failure check_relabeled_pod(const Cluster &cluster, const Value &old, const Value &pod);
// Sets the variable that asks for the identity of the pod's workload, if it has no value.
void fill_identity(const Cluster &cluster, Value &pod);

// 422 for one of Kube32's own settings that cannot work, unless `old` has it too.
Failure refuse_mistakes(const Resource &resource, const Value &old, const Value &object);
// Warns of fields and annotations without effect, except for those that `old` had.
void warn_of_no_effect(const Resource &resource, const Value &old, const Value &object, Value &warnings);

} // namespace kube32::api
