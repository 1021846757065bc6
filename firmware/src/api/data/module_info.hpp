// Checks a module's sections without translating its code, which is left to the node that runs it.
#pragma once

#include "kube32/base/bytes.hpp"
#include "kube32/json/value.hpp"

namespace kube32::api {

// `status` receives sha256, sizeBytes, podKind and exports, and `min_release` the oldest release that has the
// imports. Errors: refused, memory.
Error inspect_module(Bytes content, Value &status, std::string *min_release = nullptr);

} // namespace kube32::api
