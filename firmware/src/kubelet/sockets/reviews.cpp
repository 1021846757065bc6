#include "reviews.hpp"

#include "kube32/base/time.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/abi.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages_egress.hpp"
#include "kube32/generated/messages_sockets.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/platform/addresses.hpp"

#include <arpa/inet.h>
#include <sys/socket.h>

#include <algorithm>

namespace kube32::kubelet {

namespace {

// The control plane knows only one address of a computer, and not the size of its network.
bool is_reserved_here(JsonView verdict) {
    uint32_t address = 0;
    inet_pton(AF_INET, verdict["address"].text().c_str(), &address);
    const platform::AddressKind kind = platform::kind_of_address(address);
    const bool is_own_port = kind == platform::AddressKind::own && verdict["kube32Port"].is("true");
    return is_own_port || kind == platform::AddressKind::broadcast;
}

} // namespace

std::string port_text(wasm::SocketPort port) {
    return decimal(port.number).append(port.is_udp ? "/udp" : "");
}

Reviews::Reviews(async::Loop &loop, client::Api &api, std::string pod)
    : loop_(loop), api_(api), pod_(std::move(pod)), turn_(loop) {}

std::string Reviews::path(std::string_view query) const {
    return std::string(names::path_egress).append("?pod=").append(pod_).append(query);
}

// The host function has checked that the host needs no escaping.
async::Task<SocketFailure> Reviews::approve(const SocketTarget &target, Approval &approval) {
    const async::Turn::Taken taken = co_await turn_.take();
    co_await loop_.sleep(uint32_t(time_between(loop_.now_ms(), next_ms_)));
    next_ms_ = loop_.now_ms() + abi::net_review_gap_ms;
    std::string url = path("&host=");
    url.append(target.host).append("&port=").append(decimal(target.port.number));
    url.append(target.port.is_udp ? "&protocol=UDP" : "&protocol=TCP");
    auto asking = api_.ask("POST", std::move(url), {}, {});
    const auto answer = co_await async::within(loop_, abi::net_review_ms, std::move(asking));
    co_return judge(target.text(), answer.value_or(client::Answer()), approval);
}

SocketFailure Reviews::judge(const std::string &target, const client::Answer &answer, Approval &approval) {
    const auto known = std::ranges::find(remembered_, target, &Remembered::target);
    const bool was_approved = known != remembered_.end();
    if (was_approved) {
        approval = known->approval;
        remembered_.erase(known);
    }
    if (answer.is(403)) {
        return {abi::K32_ERR_PERM, std::string(text::egress::not_own_pod.text)};
    }
    if (answer.ok() && answer.object != nullptr) {
        const JsonView verdict = answer.object->whole();
        if (verdict["error"]) {
            return {int32_t(verdict["error"].number()), verdict["cause"].text()};
        }
        if (is_reserved_here(verdict)) {
            return {abi::K32_ERR_PERM, std::string(text::sockets::reserved.text)};
        }
        if (verdict["guarded"]) {
            return {abi::K32_ERR_PERM, verdict["guarded"].text()};
        }
        approval = {verdict["address"].text(), uint16_t(verdict["port"].number()),
                    verdict["mock"].is("true")};
    } else if (!was_approved) {
        return {abi::K32_ERR_HOSTUNREACH, std::string(text::egress::unreachable.text)};
    }
    if (remembered_.size() == abi::net_destinations) {
        remembered_.erase(remembered_.begin());
    }
    remembered_.push_back({target, approval});
    return {};
}

async::Task<bool> Reviews::read_roots(std::string &roots) {
    constexpr size_t most_bytes = 65536; // no stored object is larger
    auto response = co_await api_.open("POST", path("&roots=true"));
    if (!response || response->head.status != 200) {
        co_return false;
    }
    const bool is_whole = co_await response->read_all(roots, most_bytes);
    co_return is_whole;
}

} // namespace kube32::kubelet
