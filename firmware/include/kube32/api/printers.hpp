// The columns and cells of the tables that `kubectl get` shows.
#pragma once

#include "kube32/api/resources.hpp"
#include "kube32/json/value.hpp"

namespace kube32::api {

// The `columnDefinitions` of a Table.
Value column_definitions(const Resource &resource);
// A row with `cells` and, for a pod that has ended, `conditions`. The caller adds `object`.
Value table_row(const Resource &resource, const Value &object);
// A LabelSelector as "app=web,tier in (a,b),!x"; "" for an empty or missing one.
std::string selector_text(const Value &selector);

} // namespace kube32::api
