// Which pod is meant, and by whom.
#include "pod_port.hpp"

#include "kube32/base/sort.hpp"
#include "kube32/base/words.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"

#include <algorithm>

namespace kube32::proxy {

namespace {

constexpr size_t most_shown = 200; // of what a client sent, in an answer to it
constexpr size_t most_listed = 10;
constexpr size_t longest_name = 253;

std::string in_small(std::string_view text) {
    std::string small(text);
    std::transform(small.begin(), small.end(), small.begin(),
                   [](char c) { return c >= 'A' && c <= 'Z' ? char(c + 32) : c; });
    return small;
}

// Why the request may come from a foreign web page; empty if it does not. A page whose own name leads to
// loopback (DNS rebinding) sends that name as Host. Others send their Origin, or for a plain link or picture
// Sec-Fetch-Site alone.
std::string foreign(const net::Headers &headers) {
    const std::string host = in_small(headers.find("host").value_or(""));
    const size_t colon = host.empty() || host.back() == ']' ? host.npos : host.rfind(':');
    const std::string name = host.substr(0, colon);
    if (name != PodPort::host && name != "localhost" && name != "[::1]") {
        return words(text::routes::pod_host, host.substr(0, most_shown));
    }
    const auto origin = headers.find("origin");
    const std::string_view site = headers.find("sec-fetch-site").value_or("none");
    const std::string small_site = in_small(site);
    const bool is_own_site = small_site == "none" || small_site == "same-origin";
    if ((origin && in_small(*origin) != "http://" + host) || !is_own_site) {
        return words(text::routes::pod_origin, origin.value_or(site).substr(0, most_shown));
    }
    return {};
}

bool is_name(std::string_view text) {
    const auto is_plain = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); };
    bool is_edge = true; // of a label
    for (const char c : text) {
        if (!is_plain(c) && (is_edge || (c != '-' && c != '.'))) {
            return false;
        }
        is_edge = c == '.';
    }
    return !text.empty() && text.size() <= longest_name && is_plain(text.back()) &&
           text.find("-.") == text.npos;
}

std::string listed(std::vector<std::string> pods) {
    heap_sort(pods);
    pods.resize(std::min(pods.size(), most_listed));
    std::string text;
    for (const std::string &pod : pods) {
        text += text.empty() ? "" : ", ";
        text += pod;
    }
    return text;
}

} // namespace

std::optional<ServicePort> PodPort::choose(const net::Exchange &exchange, std::string_view path,
                                           PodAnswer &instead) const {
    if (const std::string why = foreign(exchange.request.headers); !why.empty()) {
        instead = in_words(403, why);
        return std::nullopt;
    }
    if (path == "/healthz") {
        instead = in_text(200, "text/plain", "ok");
        return std::nullopt;
    }
    std::string asked(exchange.request.headers.find(names::header_pod).value_or(""));
    if (asked.empty()) {
        const std::vector<std::string> served = served_();
        if (served.size() != 1) {
            instead = served.empty() ? in_its_place(abi::not_here)
                                     : in_words(400, words(text::routes::pod_which, listed(served)));
            return std::nullopt;
        }
        asked = served.front();
    }
    const size_t slash = asked.find('/');
    ServicePort pod;
    pod.space = slash == asked.npos ? "default" : asked.substr(0, slash);
    pod.service = slash == asked.npos ? asked : asked.substr(slash + 1);
    if (!is_name(pod.space) || !is_name(pod.service)) {
        instead = in_words(400, words(text::routes::pod_name, asked.substr(0, most_shown)));
        return std::nullopt;
    }
    pod.endpoints.push_back({pod.service, std::string()});
    return pod;
}

PodAnswer PodPort::in_place_of(PodAnswer missed, const ServicePort &port) const {
    switch (missed.fate) {
    case Fate::answered:
    case Fate::soon:
    case Fate::lost:
        return in_its_place(std::move(missed), port.service);
    case Fate::late:
        return in_words(504, text::routes::pod_timeout.text);
    default:
        break;
    }
    const std::vector<std::string> served = served_();
    const std::string name = port.space + "/" + port.service;
    if (!served.empty() && std::find(served.begin(), served.end(), name) == served.end()) {
        return in_words(503, words(text::routes::pod_missing, name, listed(served)));
    }
    if (served.empty() || missed.body == nullptr) {
        return in_its_place(abi::not_here);
    }
    missed.fate = Fate::answered; // in the node's words
    return missed;
}

} // namespace kube32::proxy
