// Reduced server-side apply: only appliers own fields.
//
// A field set has the format of managedFields (FieldsV1). Its keys are path elements: "f:name" is a field,
// 'k:{"name":"x"}' a list item, 'v:"x"' a value of a set. A path belongs to the set if its object is empty or
// has the key ".".
#pragma once

#include "kube32/api/schema/schemas.hpp"
#include "kube32/json/value.hpp"

namespace kube32::api::apply {

// An array of up to ten errors: unknown fields, and list items that are duplicates or lack their keys.
Value type_errors(const Value &config, const Shape &shape);
// The set of the fields that `config` sets.
Value applied_fields(const Value &config, const Shape &shape);
void merge(Value &live, const Value &config, const Shape &shape);
// Removes what is in the set `last`, unless the set `wanted` has it or something below it.
void prune(Value &object, const Value &last, const Value &wanted, const Shape &shape);
// Takes out of another manager's set what has changed. Returns an array of the paths that got a new value.
Value release(Value &fields, const Value &old, const Value &object, const Shape &shape);

} // namespace kube32::api::apply
