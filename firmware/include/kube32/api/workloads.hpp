// The part of the API that reaches pods and describes workloads.
#pragma once

#include "kube32/api/cluster.hpp"

namespace kube32::api {

// Serves module data, logs, proxies, topics, metrics, scale and the computed kinds.
void serve_workloads(Cluster &cluster);
// Sets the endpoint of the Service default/kubernetes.
void set_api_server_endpoint(Cluster &cluster, std::string_view host, uint16_t port);

} // namespace kube32::api
