// References between objects.
#pragma once

#include "kube32/json/value.hpp"

namespace kube32::api {

// The owner reference by which an object names its controller.
Value controller_reference(const Value &owner);
// The uid of a computed object, which is always the same for its source: a UUID of version 5.
std::string derived_uid(Arg kind, Arg source);

} // namespace kube32::api
