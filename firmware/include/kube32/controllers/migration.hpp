// Scheduling, node lifecycle and live migration.
#pragma once

#include "kube32/api/cluster.hpp"

namespace kube32::controllers {

// Both of the next two.
void install_scheduling(api::Cluster &cluster);
// Sets the cluster's kubelets, liveness, pool, placer, handover and evictor, and serves their subresources.
void serve_scheduling(api::Cluster &cluster);
// All of the following.
void add_scheduling_controllers(api::Cluster &cluster);

void install_scheduler(api::Cluster &cluster);
void install_node_lifecycle(api::Cluster &cluster);
void install_lost_pods(api::Cluster &cluster);
void install_pod_gc(api::Cluster &cluster);
void install_taint_eviction(api::Cluster &cluster);
void install_evictions(api::Cluster &cluster);
void install_disruption(api::Cluster &cluster);

void install_checkpoints(api::Cluster &cluster);
void install_restores(api::Cluster &cluster);
void install_retention(api::Cluster &cluster);

void install_own_moves(api::Cluster &cluster);
void install_returns(api::Cluster &cluster);
void install_full_nodes(api::Cluster &cluster);
void install_periodic_saves(api::Cluster &cluster);
void install_periodic_retention(api::Cluster &cluster);
void install_rescue(api::Cluster &cluster);

} // namespace kube32::controllers
