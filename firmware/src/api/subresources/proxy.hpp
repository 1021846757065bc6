// One request on its way to a kubelet, and to a pod behind it.
//
// Pods get neither the client's credentials nor its cookies, because they all share the API server's origin.
// Only nodes pass cookies: their clients reach a Service under its own address.
#pragma once

#include "forwarding.hpp"

namespace kube32::api {

class ProxiedRequest {
  public:
    explicit ProxiedRequest(Call &call);
    ~ProxiedRequest();

    // These set `failure` or get the head of a response.
    // Streams the client's body to the kubelet in the call's path.
    async::Task<void> send_to_node();
    // Sends `call.body` to a pod, once.
    async::Task<void> send_to_pod(std::string_view pod);

    // Whether the pod has seen nothing of the request.
    bool was_refused() const;
    // Whether the pod is frozen or migrating, or busy with requests that were held for it.
    bool is_worth_holding() const;
    // Takes a place among the held requests. False if there is none, or after proxy_hold_ms.
    bool hold();
    bool was_held() const { return held_until_ms_ != 0; }
    // Reads the rest of a refusal, which keeps the connection usable, and then pauses.
    async::Task<void> discard(uint32_t pause_ms);
    // Sends the failure or the response to the client.
    async::Task<Answer> relay();

    Failure failure;

  private:
    net::Client::Request outgoing();
    Failure locate(std::string_view pod);
    Failure left_node(std::string_view pod) const;
    bool has_header(std::string_view name) const;
    bool write_head();

    Call &call_;
    Forwarding &shared_;
    const bool is_from_node_;
    bool has_just_moved_ = false;
    uint64_t held_until_ms_ = 0;
    std::string node_, target_;
    Value headers_;
    std::vector<net::Header> header_list_;
    CountedUse slot_, held_request_, held_bytes_;
    KubeletStream stream_;
};

// Splits "name", "name:port" or "scheme:name:port". False for more parts.
bool split_proxy_name(std::string_view asked, std::string_view &scheme, std::string_view &name,
                      std::string_view &port);

} // namespace kube32::api
