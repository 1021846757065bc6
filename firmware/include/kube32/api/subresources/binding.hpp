// Binding a pod to a node, and replacement, which moves a pod in a single write (W2).
#pragma once

#include "kube32/api/call.hpp"

namespace kube32::api {

// POST pods/NAME/binding, and the older POST bindings.
Answer serve_binding(Call &call);
// POST pods/NAME/replacement.
Answer serve_replacement(Call &call);

// Both act on the pod that the call names.
Failure bind_pod(Call &call, const Value &binding);
// `request` is a PodReplacement. The new pod keeps its name, labels, owners, finalizers and spec.
Failure replace_pod(Call &call, const Value &request, Value &replaced);
// The replacement of a pod, not yet stored. "" leaves the choice of a node to the scheduler.
Value replacement_of(const Value &pod, std::string_view node, const Value &annotations = Value::none());

} // namespace kube32::api
