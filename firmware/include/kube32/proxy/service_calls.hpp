// What pods ask by k32_http_call: from a URL to a pod of a Service, the API server or an outside host.
#pragma once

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
        : loop_(loop), api_(api), forwarder_(forwarder), table_(table) {}

    // Whether the call is for the API server, where a pod has rights of its own.
    static bool is_for_api_server(const wasm::ServiceCall &call, std::string_view space);
    // The status of the answer with as much of the body as the pod takes, and a byte more if there is more;
    // or an error of the pod ABI.
    async::Task<int32_t> ask(Caller caller, wasm::ServiceCall call, uint64_t wait_ms, std::string &body);

  private:
    async::Task<int32_t> ask_api_server(Caller caller, wasm::ServiceCall call, uint64_t wait_ms,
                                        std::string &body);
    async::Task<bool> acts_as_device(const ServicePort &port, const PodRequest &command, uint64_t until_ms);
    async::Task<int32_t> read(PodAnswer answer, uint32_t capacity, std::string &body);

    async::Loop &loop_;
    client::Api &api_;
    Forwarder &forwarder_;
    const RouteTable &table_;
};

} // namespace kube32::proxy
