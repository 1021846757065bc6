// Starts the controllers of workloads.
#include "kube32/api/workloads.hpp"
#include "kube32/controllers/workloads.hpp"

namespace kube32::controllers {

void install_workloads(api::Cluster &cluster) {
    api::serve_workloads(cluster);
    add_namespace_controller(cluster);
    add_event_expiry(cluster);
    add_garbage_collector(cluster);
    add_claim_controller(cluster);
    add_deployment_controller(cluster);
    add_daemon_set_controller(cluster);
    add_device_controller(cluster);
    add_rules_controller(cluster);
    add_job_controller(cluster);
    add_route_controller(cluster);
}

} // namespace kube32::controllers
