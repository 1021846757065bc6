// This node's ways to Services: for its pods by k32_http_call, for clients by NodePorts.
#pragma once

#include "account_tokens.hpp"
#include "local_pods.hpp"

#include "kube32/proxy/listeners.hpp"
#include "kube32/proxy/remote_pods.hpp"
#include "kube32/proxy/service_calls.hpp"

namespace kube32::kubelet {

class Services {
  public:
    // Listens for clients on `host`. `file` holds the last route table while the node is stopped.
    Services(async::Loop &loop, client::Api &api, Registry &registry, AccountTokens &tokens,
             const std::string &node, std::string host, std::string file);

    // Listens as the table of the node's last life says, until the control plane sends one.
    void resume();
    // A new route table from the control plane. Error: it is none, and the old one stays.
    Error take_routes(std::string table);
    Error open_ingress(const std::string &host, uint16_t port) { return listeners_.open_ingress(host, port); }
    Error open_pod_port(uint16_t port);
    // Tries NodePorts again that another process has, and writes a new table down.
    async::Task<void> keep_ports();
    void close();

    // A pod's call, as ServiceCalls::ask.
    async::Task<int32_t> ask(PodPtr pod, wasm::ServiceCall call, proxy::Transfer &transfer, uint32_t wait_ms,
                             std::string &cause);
    proxy::OutsideCalls &outside_calls() { return calls_.outside; }

    LocalPods &local() { return local_; }
    proxy::Viewers &viewers() { return viewers_; }
    const proxy::Forwarder &forwarder() const { return forwarder_; }
    const proxy::Listeners &listeners() const { return listeners_; }
    const proxy::RouteTable &table() const { return table_; }

  private:
    void save();

    async::Loop &loop_;
    Registry &registry_;
    const std::string file_;
    bool is_saved_ = true;
    proxy::RouteTable table_;
    LocalPods local_;
    proxy::RemotePods remote_;
    proxy::Forwarder forwarder_;
    proxy::ServiceCalls calls_;
    proxy::Viewers viewers_;
    proxy::Listeners listeners_;
    AccountTokens &tokens_;
};

} // namespace kube32::kubelet
