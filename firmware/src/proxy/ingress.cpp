// Ranks Ingress rules.
#include "kube32/proxy/ingress.hpp"

#include "kube32/formats/event_streams.hpp"

#include <algorithm>
#include <tuple>

namespace kube32::proxy {

namespace {

std::string in_small_letters(std::string_view text) {
    std::string small(text);
    std::transform(small.begin(), small.end(), small.begin(),
                   [](char c) { return c >= 'A' && c <= 'Z' ? char(c + 32) : c; });
    return small;
}

// 3 for the same host, 2 for a wildcard of one label, 1 where any host fits, else 0.
int host_rank(std::string_view wanted, std::string_view host) {
    if (wanted.empty()) {
        return 1;
    }
    if (wanted.substr(0, 2) == "*.") {
        const size_t dot = host.find('.');
        return dot != host.npos && dot != 0 && host.substr(dot + 1) == wanted.substr(2) ? 2 : 0;
    }
    return wanted == host ? 3 : 0;
}

// Whether the path is the rule's, or below it.
bool path_fits(std::string_view wanted, bool is_exact, std::string_view path) {
    if (wanted.empty() || is_exact) {
        return wanted.empty() || path == wanted;
    }
    while (!wanted.empty() && wanted.back() == '/') {
        wanted.remove_suffix(1);
    }
    return path.substr(0, wanted.size()) == wanted &&
           (path.size() == wanted.size() || path[wanted.size()] == '/');
}

uint16_t port_of(std::string_view text) {
    uint32_t number = 0;
    for (const char c : text) {
        number = c >= '0' && c <= '9' && number < 65536 ? 10 * number + uint32_t(c - '0') : 65536;
    }
    return number < 65536 ? uint16_t(number) : 0;
}

} // namespace

std::optional<Backend> match(const RouteTable &table, std::string_view host, std::string_view path) {
    const std::string whole = in_small_letters(host);
    const size_t colon = std::min(whole.substr(0, 1) == "[" ? whole.npos : whole.find(':'), whole.size());
    const std::string_view name = std::string_view(whole).substr(0, colon);
    std::optional<Backend> best;
    std::tuple<int, bool, size_t, bool> best_rank;
    for (const JsonView ingress : table.ingresses()) {
        const std::string streams = ingress["streams"].text();
        const bool is_stream = !event_streams::topics_at(streams, path).empty();
        for (const JsonView rule : ingress["rules"]) {
            const std::string wanted = in_small_letters(rule["host"].text());
            const std::string below = rule["path"].text();
            const bool is_exact = rule["pathType"].is("Exact");
            const bool fits = path_fits(below, is_exact, path);
            const std::tuple<int, bool, size_t, bool> rank(host_rank(wanted, name), is_stream,
                                                           fits ? below.size() + 1 : 0, fits && is_exact);
            if (std::get<0>(rank) != 0 && (fits || is_stream) && (!best || rank > best_rank)) {
                best =
                    Backend{ingress["namespace"].text(), rule["service"].text(), port_of(rule["port"].text()),
                            is_stream ? streams : std::string(), !wanted.empty()};
                best_rank = rank;
            }
        }
    }
    return best;
}

} // namespace kube32::proxy
