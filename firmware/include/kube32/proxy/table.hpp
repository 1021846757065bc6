// The route table of a node: the cluster's Services and the pods behind them, as the control plane sends them
// (PUT /routes). It stays as it came, and is read again for each request: a board has little memory.
#pragma once

#include "kube32/client/api.hpp"
#include "kube32/proxy/service_links.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace kube32::proxy {

// A Ready pod of a Service, and its node.
struct Endpoint {
    std::string pod;  // NAME, or NAME:PORT if the API server must apply ingress rules
    std::string node; // empty: any, this one first
};

struct ServicePort {
    std::string space;
    std::string service;
    uint16_t port = 0;      // 0: this is no Service but a pod, the only endpoint
    uint16_t node_port = 0; // 0: none
    bool waits = false;     // one of the pods is frozen or moves
    bool is_sticky = false; // a client's requests all go to the same pod, while there is that pod
    std::vector<Endpoint> endpoints;
    bool is_device = false;  // the Service selects the drivers of Devices
    bool is_page = false;    // it selects a project's page
    std::string streams;     // the annotation kube32.io/event-stream
    std::string origins;     // the annotation kube32.io/allowed-origins
    std::string hosts;       // the annotation kube32.io/allowed-hosts
    bool names_host = false; // the Ingress rule that has led here is not for any host

    bool is_pod() const { return port == 0; }
};

class RouteTable {
  public:
    // Takes a table. Error says why it is none; the one from before stays.
    Error replace(std::string text);
    // As it came; empty before the first one.
    std::string text() const { return table_ == nullptr ? std::string() : table_->text(); }
    JsonView whole() const { return table_ == nullptr ? JsonView() : table_->whole(); }

    // `port` 0: the first one. A clusterIP may stand for the Service's name, and then `space` is nothing.
    std::optional<ServicePort> find(std::string_view space, std::string_view service, uint16_t port) const;
    // The Device's own route if it has one, or else the Service of its name if that selects drivers.
    std::optional<ServicePort> find_device(std::string_view space, std::string_view device,
                                           uint16_t port) const;
    // Whether each Device has a route. A stored table may list only Services.
    bool has_device_routes() const { return has_device_routes_; }
    std::optional<ServicePort> of_node_port(uint16_t port) const;
    std::vector<uint16_t> node_ports() const;
    // Whether a NetworkPolicy for egress selects a pod with these labels.
    bool is_restricted(std::string_view space, JsonView labels) const;
    bool has_ingress_policy(std::string_view space) const;
    // Whether ingress rules let a peer reach a host port of the pod. `port` is the container's, and `address`
    // is in network byte order. False before the first table.
    bool admits(const client::Object &pod, uint16_t port, bool is_udp, uint32_t address) const;
    // Whether the cluster is known to have no MQTT broker.
    bool lacks_broker() const { return table_ != nullptr && (*table_)["noBroker"].is("true"); }
    // The Ingresses that are ours, with their rules.
    JsonView ingresses() const { return table_ == nullptr ? JsonView() : (*table_)["ingresses"]; }
    // The variables that name a namespace's Services, as Kubernetes gives them to each container.
    ServiceLinks environment(std::string_view space) const;

  private:
    template <class Fits> std::optional<ServicePort> first(Fits fits) const;
    client::ObjectPtr table_;
    bool has_device_routes_ = false;
};

} // namespace kube32::proxy
