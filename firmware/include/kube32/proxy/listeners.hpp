// Where clients from outside reach pods: the NodePorts of the route table, the Ingress, and the pod port.
#pragma once

#include "kube32/net/server.hpp"
#include "kube32/proxy/forwarder.hpp"
#include "kube32/proxy/viewers.hpp"

#include <functional>

namespace kube32::proxy {

// Sends a pod's answer to a client, while it arrives. What can no longer be told as a failure cuts the
// connection. `marks` are headers of this node's own.
async::Task<void> pass_on(async::Loop &loop, PodAnswer answer, net::Exchange &exchange,
                          Headers marks = Headers());

class PodPort;

class Listeners {
  public:
    // Listens on `host`.
    Listeners(async::Loop &loop, std::string host, Forwarder &forwarder, const RouteTable &table,
              Viewers &viewers);
    ~Listeners();

    // Listens for requests that Ingress rules lead to Services.
    Error open_ingress(const std::string &host, uint16_t port);
    uint16_t ingress_port() const;
    // Listens on loopback for requests to pods by name (pod_port.hpp). `served` gives the pods of this node
    // that take requests, as NAMESPACE/NAME.
    using Served = std::function<std::vector<std::string>()>;
    Error open_pod_port(uint16_t port, Served served);
    uint16_t pod_port() const;

    // Opens and closes ports as the table now wants. One that another process has is tried again at the next
    // call.
    void follow();
    bool has_all() const { return taken_.empty(); }
    void close();
    // {"nodePorts": {"open": [...], "taken": {port: cause}}}
    std::string ports() const;

  private:
    class NodePort;
    class Ingress;
    async::Loop &loop_;
    const std::string host_;
    Forwarder &forwarder_;
    const RouteTable &table_;
    Viewers &viewers_;
    std::map<uint16_t, std::unique_ptr<NodePort>> open_;
    std::unique_ptr<Ingress> ingress_;
    std::unique_ptr<PodPort> pod_port_;
    std::map<uint16_t, std::string> taken_;
};

} // namespace kube32::proxy
