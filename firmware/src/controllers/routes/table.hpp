// The route table for nodes, and what Ingresses and Services report about their listeners.
#pragma once

#include "kube32/api/cluster.hpp"

namespace kube32::controllers {

// The same objects always give the same JSON. What exceeds routes_bytes is left out, with an Event. 503.
// A closed table is for a node that refuses the whole one. It fits every node, opens nothing to outside
// clients, and has only the routes of Devices and rules.
api::Failure make_route_table(api::Cluster &cluster, std::string &into, bool is_closed = false);
// The name of the Ingress' class.
const Value &ingress_class_of(const Value &ingress);
// Whether its class has our controller, or it has no class.
bool is_ingress_served(const api::Cluster &cluster, const Value &ingress);

// Writes the nodes that listen for an Ingress into its status. `warned` has the uids of the Ingresses with an
// Event about why no request reaches them.
api::Failure report_ingress(api::Cluster &cluster, const Value &ingress, Value &warned);

// Arrays of [port, address]. Several nodes may share an address, and only one of them gets each port.
struct NodePortState {
    // `answers` has each node's `nodePorts` from its last answer to the table.
    NodePortState(const api::Cluster &cluster, const Value &answers);

    Value opened; // by a node
    Value taken;  // by another program
};
// Sets the Service's condition NodePortsOpen when a port is taken, and when it is free again.
api::Failure report_node_ports(api::Cluster &cluster, const Value &service, const NodePortState &state);

} // namespace kube32::controllers
