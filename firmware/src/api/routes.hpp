// Parses request targets into verb, resource, namespace, name and subresource, as kube-apiserver does.
#pragma once

#include "kube32/api/call.hpp"

namespace kube32::api {

// Sets `path` and `query_part`.
void split_target(Call &call, std::string_view target);
// Sets `query`. 400.
Failure parse_query(Call &call);
// Sets the rest from `method`, `path` and `query`. 400 or 405.
Failure parse_route(Call &call);
// 405 if the resource is served, but not with this verb.
Failure check_served(const Call &call);

} // namespace kube32::api
