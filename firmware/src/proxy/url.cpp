// Neither user information nor IPv6, as in the pod ABI.
#include "kube32/proxy/url.hpp"

#include "kube32/formats/strings.hpp"
#include "kube32/net/head.hpp"
#include "kube32/proxy/pods.hpp"

namespace kube32::proxy {

Url::Url(std::string_view text) : is_secure(consume(text, "https://")) {
    const bool has_scheme = is_secure || consume(text, "http://");
    authority = text.substr(0, text.find_first_of("/?"));
    std::string_view rest = authority;
    host = ascii_lower(consume_until(rest, ':'));
    const int64_t number = parse_integer(rest).value_or(0);
    port = number > 0 && number <= UINT16_MAX ? uint16_t(number) : 0;
    target = text.substr(authority.size());
    if (!target.starts_with('/')) {
        target.insert(target.begin(), '/');
    }
    is_valid = has_scheme && !host.empty() && (port != 0 || host.size() == authority.size()) &&
               host.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-") == host.npos;
}

bool is_for_servers(std::string_view header) {
    return is_for_clients(header) && !net::same_name(header, "host") && !net::same_name(header, "expect");
}

} // namespace kube32::proxy
