// Events are stored as v1. They can also be read as events.k8s.io/v1, which has other names for some fields.
#pragma once

#include "kube32/api/resources.hpp"
#include "kube32/json/value.hpp"

namespace kube32::api {

// A stored object as a resource shows it.
Value shown_as(const Resource *resource, const Value &object);
// A field path of a resource as it is in stored objects.
std::string stored_path(const Resource &resource, std::string_view path);

} // namespace kube32::api
