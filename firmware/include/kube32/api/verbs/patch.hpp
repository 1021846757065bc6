// JSON patches, merge patches and strategic merge patches. Each changes `document` in place.
#pragma once

#include "kube32/api/call.hpp"

namespace kube32::api {

void merge_patch(Value &document, const Value &patch);
Failure json_patch(Value &document, const Value &operations);
Failure strategic_patch(const Resource &resource, Value &document, const Value &patch);
// Applies `call.body` according to its Content-Type. 400, 415 or 422.
Failure patch_with_body(Call &call, Value &document);

inline constexpr std::string_view apply_patch_type = "application/apply-patch+yaml";
// Applies `call.body` to the object in the path, or to its status or scale, and stores the result. If that
// creates the object, `call.verb` becomes "create".
Failure server_side_apply(Call &call, Value &object);

} // namespace kube32::api
