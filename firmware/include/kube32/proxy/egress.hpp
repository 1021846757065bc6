// A board's side of egress. The control plane decides what a pod may call, and dials outside hosts for it.
#pragma once

#include "kube32/client/api.hpp"
#include "kube32/proxy/pods.hpp"
#include "kube32/proxy/table.hpp"

namespace kube32::proxy {

// `request.target` is an absolute URL. Returns the status, with at most one byte more than `capacity` in
// `body`, or an error of the pod ABI. `body` is then empty or tells its cause.
async::Task<int32_t> call_outside(client::Api &api, const PodRequest &request, uint64_t wait_ms,
                                  uint32_t capacity, std::string &body);
// Limits `request` to the Service's pods that NetworkPolicy allows. Returns 0 or an error of the pod ABI.
async::Task<int32_t> restrict_backends(client::Api &api, const ServicePort &port, PodRequest &request);

} // namespace kube32::proxy
