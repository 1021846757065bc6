// The handlers that serve_workloads() registers.
#pragma once

#include "kube32/api/call.hpp"

namespace kube32::api {

async::Task<Answer> module_data(Call &call);
async::Task<Answer> pod_log(Call &call);
async::Task<Answer> node_proxy(Call &call);
async::Task<Answer> pod_proxy(Call &call);
async::Task<Answer> service_proxy(Call &call);
async::Task<Answer> publish_event(Call &call);
async::Task<Answer> resource_metrics(Call &call);
async::Task<Answer> device_readings(Call &call);
async::Task<Answer> device_metrics(Call &call);
Answer deployment_scale(Call &call);

} // namespace kube32::api
