// Authorization: the fixed roles of rbac.yaml, and the node authorizer.
#pragma once

#include "kube32/api/call.hpp"

namespace kube32::api {

// 403 unless the user may make the request.
Failure authorize(const Call &call);
// 403 unless the user may write this object. `old` is null for a create, `object` for a delete.
Failure admit(const Call &call, const Value &old, const Value &object);
// The 403 that says who cannot do what, and where.
Failure forbidden(const Call &call, Arg why = "");

} // namespace kube32::api
