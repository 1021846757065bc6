// The controllers of workloads, Services, namespaces and claims.
#pragma once

#include "kube32/api/cluster.hpp"

namespace kube32::controllers {

// Creates the objects that every cluster has, if they are missing, and keeps the API server's Service.
void install_first_objects(api::Cluster &cluster);

// Adds all of the following, and their API (api/workloads.hpp). Needs cluster.modules and cluster.kubelets.
void install_workloads(api::Cluster &cluster);

void add_deployment_controller(api::Cluster &cluster);
void add_daemon_set_controller(api::Cluster &cluster);
void add_device_controller(api::Cluster &cluster);
void add_rules_controller(api::Cluster &cluster);
void add_job_controller(api::Cluster &cluster);
void add_garbage_collector(api::Cluster &cluster);
void add_namespace_controller(api::Cluster &cluster);
void add_event_expiry(api::Cluster &cluster);
void add_claim_controller(api::Cluster &cluster);
void add_route_controller(api::Cluster &cluster);

} // namespace kube32::controllers
