// The URL and the headers of a pod's call.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace kube32::proxy {

// http:// or https://, a host, and perhaps a port, a path and a query. The text must outlive it.
struct Url {
    explicit Url(std::string_view text);
    std::string_view path() const { return std::string_view(target).substr(0, target.find('?')); }
    uint16_t effective_port() const { return port != 0 ? port : is_secure ? 443 : 80; }

    bool is_valid = false;
    bool is_secure = false;
    std::string_view authority;
    std::string host;  // in lower case
    uint16_t port = 0; // 0: not given
    std::string target;
};

// Whether a pod's header is passed to the API server, or to a host outside the cluster.
bool is_for_servers(std::string_view header);

} // namespace kube32::proxy
