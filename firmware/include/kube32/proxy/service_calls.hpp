// The HTTP calls of pods: from a URL to a pod of a Service, the API server or an outside host.
#pragma once

#include "kube32/proxy/egress.hpp"
#include "kube32/proxy/forwarder.hpp"
#include "kube32/wasm/pod_services.hpp"

namespace kube32::proxy {

// The pod that asks.
struct Caller {
    std::string space;
    std::string name;
    std::string token; // of its ServiceAccount; empty: it has none
    client::ObjectPtr pod;
};

class ServiceCalls {
  public:
    ServiceCalls(async::Loop &loop, client::Api &api, Forwarder &forwarder, const RouteTable &table)
        : outside(loop, api), loop_(loop), api_(api), forwarder_(forwarder), table_(table) {}

    // Whether the call is for the API server, where a pod has rights of its own.
    static bool is_for_api_server(const wasm::ServiceCall &call, std::string_view space);
    // Returns the status once the transfer has the response, or an error of the pod ABI. `cause` is then
    // empty or explains it. The transfer gives the request's body.
    async::Task<int32_t> ask(Caller caller, wasm::ServiceCall call, Transfer &transfer, uint64_t wait_ms,
                             std::string &cause);

    OutsideCalls outside;

  private:
    async::Task<int32_t> ask_api_server(Caller caller, wasm::ServiceCall call, Transfer &transfer,
                                        uint64_t wait_ms);
    async::Task<bool> acts_as_device(const ServicePort &port, const PodRequest &command, uint64_t until_ms);

    async::Loop &loop_;
    client::Api &api_;
    Forwarder &forwarder_;
    const RouteTable &table_;
};

} // namespace kube32::proxy
