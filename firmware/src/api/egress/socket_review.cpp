// Decides whether a pod may connect a socket to a host, and gives its node the address to use, as in
// api/subresources/_socket_review.py.
#include "gateway.hpp"

#include "kube32/api/formats/sockets.hpp"
#include "kube32/generated/abi.hpp"
#include "kube32/generated/messages_egress.hpp"
#include "kube32/generated/messages_sockets.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/net/resolver.hpp"

#include <arpa/inet.h>
#include <sys/socket.h>

namespace kube32::api::egress {

namespace {

// `place` is the port, with the suffix for UDP. A malformed entry equals none of the four forms.
bool has_grant(const Value &pod, std::string_view host, std::string_view place, const char *suffix) {
    const Value forms = make_json("[$,$,$,$]", cat(host, ":", place), cat("*:", place),
                                  cat(host, ":*", suffix), cat("*:*", suffix));
    std::string_view rest = annotation(pod, names::ann_connect).str();
    for (std::string entry; sockets::next_entry(rest, entry);) {
        if (forms.contains(ascii_lower(entry))) {
            return true;
        }
    }
    return false;
}

Value verdict_on(const Call &call, const Value &caller, uint32_t address, int64_t port, bool is_udp) {
    char dotted[16] = "";
    inet_ntop(AF_INET, &address, dotted, sizeof dotted);
    const Destination to{.address = dotted, .port = port, .is_udp = is_udp};
    const Reserved reserved(call.cluster, to);
    if (reserved.is_refused()) {
        return denial(abi::K32_ERR_PERM, text::sockets::reserved);
    }
    if (!allows(call.cluster, caller, to)) {
        log_denial(call, to.address, port, text::egress::no_rule);
        return denial(abi::K32_ERR_PERM, text::egress::policy);
    }
    // Only the node knows all addresses of its computer, so it is told of Kube32's ports.
    Value verdict = make_json("{address:$,port:$,node:$,kube32Port:?}", to.address, port, reserved.is_node,
                              reserved.is_own_port);
    if (is_protected(to.address, settings_of(call.cluster)["allow"].str(), reserved.is_node)) {
        verdict.set("guarded", say(text::egress::guarded, allow_setting));
    }
    return verdict;
}

#ifdef __linux__
// The verdict of `kube32-cli test`; false for a real host.
async::Task<Value> ask_for_peer(async::Loop &loop, std::string path) {
    constexpr size_t verdict_bytes = 512;
    const auto mocks = mock_server();
    if (!mocks) {
        co_return Value();
    }
    net::Client client(loop, *mocks);
    net::Client::Request question;
    question.target = path;
    auto response = co_await client.ask(question);
    std::string body;
    if (response) {
        co_await response->read_all(body, verdict_bytes);
    }
    Value verdict;
    const Error error = Value::parse(body, verdict);
    co_return error ? denial(abi::K32_ERR_HOSTUNREACH, text::egress::unreachable) : verdict;
}
#endif

} // namespace

// The grant is checked first, because a DNS query already carries data out.
async::Task<Answer> review_socket(Call &call, const Value &caller) {
    if (!call.q("roots").empty()) {
        co_return Answer(200, "text/plain", settings_of(call.cluster)["ca.crt"].str());
    }
    const std::string host = ascii_lower(call.q("host"));
    const int64_t port = number_in(call, "port", UINT16_MAX);
    const bool is_udp = call.q("protocol") == "UDP";
    const char *suffix = is_udp ? "/udp" : "";
    const std::string place = cat(port, suffix);
    const bool is_known_protocol = is_udp || call.q("protocol") == "TCP";
    if (!is_known_protocol || host == "*" || !sockets::is_destination(cat(host, ":", place))) {
        co_return bad_request(text::egress::malformed);
    }
    Value verdict;
    if (!has_grant(caller, host, place, suffix)) {
        verdict = denial(abi::K32_ERR_PERM, text::sockets::not_granted);
    }
#ifdef __linux__
    if (!verdict) {
        verdict = co_await ask_for_peer(call.cluster.loop, cat("/peers/", host, ":", place));
    }
#endif
    if (!verdict) {
        const auto address = co_await net::resolve(call.cluster.loop, host);
        verdict = address ? verdict_on(call, caller, *address, port, is_udp)
                          : denial(abi::K32_ERR_NOENT, text::egress::unresolved);
    }
    co_return Answer(200, verdict);
}

} // namespace kube32::api::egress
