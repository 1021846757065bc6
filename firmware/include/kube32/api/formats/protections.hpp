// Fields and annotations that restrict access in a way that Kube32 cannot enforce. The API server refuses
// them in new objects. An object that is already stored with one is not served.
#pragma once

#include "kube32/api/cluster.hpp"

namespace kube32::api {

// An object with the path of each such field, and the cause and the remedy as its value.
Value unenforced(Kind kind, const Value &object);

} // namespace kube32::api
