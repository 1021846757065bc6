// Asks kubelets for their capacity and for the footprints of their pods. The only failure is `pending`: what
// a node does not report stays unknown. The limits of a board that does not respond are those of its profile.
#pragma once

#include "kube32/api/nodes/queries.hpp"

namespace kube32::controllers {

api::Failure query_footprint(api::NodeQueries &queries, const Value &pod, Value &into);
api::Failure query_capacity(api::NodeQueries &queries, const Value &node, Value &into);

} // namespace kube32::controllers
