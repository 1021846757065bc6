// Checks and normalizes the scalar types of the schemas.
#pragma once

#include "kube32/api/schema/schemas.hpp"
#include "kube32/json/value.hpp"

namespace kube32::api::scalars {

// Whether the JSON type of a value fits.
bool fits(const Value &value, Scalar type);
// Brings a value that fits into canonical form. Returns why it is malformed; "" if it is not.
std::string normalize(Value &value, Scalar type);
// The type of a JSON value, as Go's decoder names it.
std::string json_kind(const Value &value);

} // namespace kube32::api::scalars
