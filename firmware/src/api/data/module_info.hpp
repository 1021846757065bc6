// Checks a module's sections without translating its code, which is left to the node that runs it.
#pragma once

#include "kube32/base/bytes.hpp"
#include "kube32/json/value.hpp"

namespace kube32::api {

// `status` receives sha256, sizeBytes, podKind and exports. Errors: refused, memory.
Error inspect_module(Bytes content, Value &status, bool *is_legacy = nullptr);

} // namespace kube32::api
