// JSON patches, merge patches and strategic merge patches. Each changes `document` in place.
#pragma once

#include "kube32/api/call.hpp"

namespace kube32::api {

void merge_patch(Value &document, const Value &patch);
Failure json_patch(Value &document, const Value &operations);
Failure strategic_patch(const Resource &resource, Value &document, const Value &patch);
// Applies `call.body` according to its Content-Type. 400, 415 or 422.
Failure patch_with_body(Call &call, Value &document);

} // namespace kube32::api
