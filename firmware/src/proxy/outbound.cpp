// The address that the control plane has checked is the one that is connected to.
#include "kube32/proxy/outbound.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/messages_tls.hpp"
#include "kube32/proxy/url.hpp"

#include <array>

namespace kube32::proxy {

namespace {

int32_t result_of(const Error &error, std::string &cause) {
    switch (error.cause()) {
    case ErrorCause::untrusted_certificate:
        cause = error.text();
        return abi::K32_ERR_CERT;
    case ErrorCause::tls:
    case ErrorCause::tls_memory:
        return abi::K32_ERR_TLS;
    case ErrorCause::connection_refused:
        return abi::K32_ERR_CONNREFUSED;
    default:
        return error.kind() == ErrorKind::cut ? abi::K32_ERR_IO : abi::K32_ERR_HOSTUNREACH;
    }
}

} // namespace

Outbound::Outbound(async::Loop &loop, OutboundSlots &slots, Transfer &transfer)
    : loop_(loop), slots_(slots), transfer_(transfer), began_ms_(loop.now_ms()) {
    slots_.calls++;
}

Outbound::~Outbound() {
    slots_.calls--;
    slots_.streams -= is_stream_;
}

bool Outbound::become_stream() {
    if (!is_stream_ && slots_.streams + 1 < slots_.most) {
        is_stream_ = true;
        slots_.streams++;
    }
    return is_stream_;
}

// It frees the slot of a caller that has vanished.
uint32_t Outbound::step_ms() const {
    return is_stream_ ? abi::stream_timeout_ms : abi::call_timeout_max_ms;
}

int32_t Outbound::trust(std::string_view cluster_roots, std::string &cause) {
    const bool has_own = !transfer_.roots.empty();
    const std::string_view roots = has_own ? transfer_.roots : cluster_roots;
    if (!memory::has_free(memory::Work::queues, net::outside_session_bytes(roots))) {
        return abi::K32_ERR_NOMEM;
    }
    auto made = net::Tls::for_outside({
        .roots = roots,
        .uses_public_roots = !has_own,
        .remedy = has_own ? text::tls::program_root.text : text::tls::cluster_root.text,
        .verifies = transfer_.verifies,
    });
    if (made) {
        tls_ = std::move(*made);
        return 0;
    }
    if (made.error().kind() != ErrorKind::refused) {
        return abi::K32_ERR_NOMEM;
    }
    cause = text::tls::no_usable_root.text;
    return abi::K32_ERR_CERT;
}

async::Task<int32_t> Outbound::run(const PodRequest &request, const Destination &to, std::string &cause) {
    if (slots_.calls > slots_.most || (transfer_.is_stream && !become_stream())) {
        co_return abi::K32_ERR_BUSY;
    }
    const Url url(request.target);
    if (const int32_t error = url.is_secure && !to.is_mock ? trust(to.roots, cause) : 0) {
        co_return error;
    }
    net::Place place;
    place.host = to.address;
    place.port = to.port;
    place.tls = tls_.get();
    place.server_name = url.host;
    place.is_outside = true;
    net::Client client(loop_, std::move(place));

    std::string head;
    std::vector<net::Header> headers;
    net::Client::Request asked;
    asked.method = request.method;
    asked.target = to.is_mock ? request.target : url.target;
    asked.host = url.authority;
    for (const auto &[name, value] : request.headers) {
        if (net::same_name(name, "host")) {
            asked.host = value;
        } else {
            headers.push_back({name, value});
        }
    }
    asked.headers = headers;
    const bool needs_length =
        request.method == "POST" || request.method == "PUT" || request.method == "PATCH";
    if (transfer_.body_bytes != 0 || needs_length) {
        asked.source = &transfer_;
    }
    if (transfer_.body_bytes >= 0) {
        asked.source_bytes = uint64_t(transfer_.body_bytes);
    }
    asked.whole_head = transfer_.wants_head ? &head : nullptr;
    auto response = co_await async::within(loop_, step_ms(), client.ask(asked));
    if (!response) {
        co_return abi::K32_ERR_TIMEOUT;
    }
    if (!*response) {
        co_return result_of(response->error(), cause);
    }
    const int32_t status = co_await relay(**response, std::move(head));
    co_return status;
}

// The caller of k32_http_call limits the body and the time itself, so its call is never a stream.
async::Task<int32_t> Outbound::relay(net::Response &response, std::string head) {
    const net::Framing framing = response.head.body;
    const int64_t length = framing.kind == net::Framing::Kind::length ? int64_t(framing.length) : -1;
    if (transfer_.wants_head && length > abi::stream_bytes && !become_stream()) {
        co_return abi::K32_ERR_BUSY;
    }
    transfer_.begin(response.head.status, length);
    int32_t result = co_await transfer_.write(as_bytes(head));
    std::string().swap(head);
    std::array<uint8_t, 1024> piece;
    for (uint64_t passed = 0; result == 0;) {
        const auto got = co_await async::within(loop_, step_ms(), response.read(piece));
        if (got.value_or(-1) < 0) {
            co_return got ? abi::K32_ERR_IO : abi::K32_ERR_TIMEOUT;
        }
        if (*got == 0) {
            break;
        }
        passed += uint64_t(*got);
        const bool is_long =
            passed > abi::stream_bytes || loop_.now_ms() - began_ms_ > abi::call_timeout_max_ms;
        if (transfer_.wants_head && is_long && !become_stream()) {
            co_return abi::K32_ERR_BUSY;
        }
        const auto taken =
            co_await async::within(loop_, step_ms(), transfer_.write(Bytes(piece).first(size_t(*got))));
        result = taken.value_or(abi::K32_ERR_TIMEOUT);
    }
    co_return result < 0 ? result : int32_t(response.head.status);
}

} // namespace kube32::proxy
