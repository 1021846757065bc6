#include "kube32/controllers/migration.hpp"

#include "kube32/api/data/snapshot_pool.hpp"
#include "kube32/api/nodes/kubelets.hpp"
#include "kube32/api/nodes/liveness.hpp"
#include "kube32/api/subresources/binding.hpp"
#include "kube32/api/subresources/checkpoint_data.hpp"
#include "kube32/api/subresources/eviction.hpp"
#include "kube32/controllers/placer.hpp"
#include "kube32/controllers/state_handover.hpp"

namespace kube32::controllers {

using namespace api;

namespace {

Failure find_eviction_obstacle(Cluster &cluster, NodeQueries &queries, const Value &pod,
                               std::string &reason) {
    std::string node;
    K32_TRY(cluster.placer->elsewhere(queries, pod, node, &reason));
    if (reason.ends_with('.')) {
        reason.pop_back();
    }
    return {};
}

} // namespace

void install_scheduling(Cluster &cluster) {
    serve_scheduling(cluster);
    add_scheduling_controllers(cluster);
}

void serve_scheduling(Cluster &cluster) {
    cluster.kubelets = &cluster.add<Kubelets>(cluster);
    cluster.liveness = &cluster.add<NodeLiveness>(cluster);
    cluster.pool = &cluster.add<SnapshotPool>(cluster);
    cluster.placer = &cluster.add<Placer>(cluster);
    cluster.handover = &cluster.add<StateHandover>(cluster);
    cluster.evictor = &cluster.add<Evictor>(find_eviction_obstacle);
    cluster.serve("bindings", serve_binding);
    cluster.serve("pods/binding", serve_binding);
    cluster.serve("pods/replacement", serve_replacement);
    cluster.serve("pods/eviction", serve_eviction);
    cluster.serve("checkpoints/data", checkpoint_data);
}

void add_scheduling_controllers(Cluster &cluster) {
    // Open migrations book their nodes before the scheduler's first pass.
    for (const auto install :
         {install_checkpoints, install_restores, install_retention, install_scheduler, install_node_lifecycle,
          install_lost_pods, install_pod_gc, install_taint_eviction, install_evictions, install_disruption,
          install_own_moves, install_returns, install_full_nodes, install_periodic_saves,
          install_periodic_retention, install_rescue}) {
        install(cluster);
    }
}

} // namespace kube32::controllers
