#include "dialer.hpp"

#include "datagrams.hpp"
#include "streams.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/base/words.hpp"
#include "kube32/generated/messages_egress.hpp"
#include "kube32/generated/messages_sockets.hpp"
#include "kube32/generated/messages_tls.hpp"

#include <arpa/inet.h>
#include <sys/socket.h>

namespace kube32::kubelet {

namespace {

SocketFailure failure(int32_t error, const Text<0> &cause) {
    return {error, std::string(cause.text)};
}

SocketFailure unreachable() {
    return failure(abi::K32_ERR_HOSTUNREACH, text::egress::unreachable);
}

SocketFailure short_of_memory() {
    return {abi::K32_ERR_NOMEM, "the node has too little free memory for TLS"};
}

SocketFailure failure_of(const Error &error) {
    switch (error.cause()) {
    case ErrorCause::connection_refused:
        return failure(abi::K32_ERR_CONNREFUSED, text::egress::refused);
    case ErrorCause::untrusted_certificate:
        return {abi::K32_ERR_CERT, std::string(error.text())};
    case ErrorCause::tls:
    case ErrorCause::tls_memory:
        return failure(abi::K32_ERR_TLS, text::egress::no_tls);
    default:
        return unreachable();
    }
}

} // namespace

Dialer::Dialer(SocketContext &context, Reviews &reviews, SocketTarget target,
               std::unique_ptr<Connection> &connection)
    : context_(context), reviews_(reviews), target_(std::move(target)), connection_(connection),
      tasks_(context.loop) {
    tasks_.spawn(attempt(connect()));
}

void Dialer::start_tls(const wasm::TlsOptions &options) {
    tls_ = std::make_unique<TlsRequest>();
    tls_->name = options.name;
    if (options.verifies || options.keeps_certificates) {
        tls_->roots = as_text(options.roots);
    }
    tls_->suites = as_text(options.suites);
    tls_->verifies = options.verifies;
    tls_->keeps_certificates = options.keeps_certificates;
    if (connection_ != nullptr && !is_mock_) {
        net::Socket socket = static_cast<TcpConnection &>(*connection_).release();
        connection_.reset();
        tasks_.spawn(attempt(secure(std::move(socket))));
    }
}

async::Task<void> Dialer::attempt(async::Task<SocketFailure> step) {
    co_await context_.loop.turn_of_others(); // not on the stack of the pod's call
    auto outcome = co_await async::within(context_.loop, abi::net_connect_ms, std::move(step));
    if (!outcome) {
        outcome = failure(abi::K32_ERR_TIMEOUT, text::egress::timeout);
    }
    if (outcome->error != 0) {
        error_ = outcome->error;
        context_.log(words(text::sockets::failed, target_.text(), error_, outcome->cause));
    }
    context_.wake();
}

async::Task<SocketFailure> Dialer::connect() {
    Approval approval;
    SocketFailure refusal = co_await reviews_.approve(target_, approval);
    if (refusal.error != 0) {
        co_return refusal;
    }
    is_mock_ = approval.is_mock;
    co_await context_.until_affordable();
    if (target_.port.is_udp) {
        co_return open_exchange(approval);
    }
    auto socket = co_await net::connect(context_.loop, approval.address, approval.port);
    if (!socket) {
        co_return failure_of(socket.error());
    }
    if (has_tls() && !is_mock_) {
        tasks_.spawn(attempt(secure(std::move(*socket))));
    } else {
        connection_ = std::make_unique<TcpConnection>(context_, std::move(*socket));
    }
    co_return SocketFailure();
}

SocketFailure Dialer::open_exchange(const Approval &approval) {
    Peer peer{0, htons(approval.port)};
    auto socket = std::make_unique<UdpSocket>(context_);
    if (inet_pton(AF_INET, approval.address.c_str(), &peer.address) != 1 || !socket->open()) {
        return unreachable();
    }
    connection_ = std::make_unique<UdpExchange>(std::move(socket), peer);
    return {};
}

async::Task<SocketFailure> Dialer::secure(net::Socket socket) {
    if (!socket) {
        co_return failure(abi::K32_ERR_TLS, text::egress::no_tls);
    }
    std::string roots = std::exchange(tls_->roots, {});
    const bool uses_cluster_roots = tls_->verifies && roots.empty();
    if (uses_cluster_roots) {
        const bool is_read = co_await reviews_.read_roots(roots);
        if (!is_read) {
            co_return unreachable();
        }
    }
    if (!memory::has_free(memory::Work::queues, net::outside_session_bytes(roots))) {
        co_return short_of_memory();
    }
    auto tls = net::Tls::for_outside({
        .roots = roots,
        .uses_public_roots = uses_cluster_roots,
        .remedy = uses_cluster_roots ? text::tls::cluster_root.text : text::tls::program_root.text,
        .verifies = tls_->verifies,
        .keeps_certificates = tls_->keeps_certificates,
        .suites = as_bytes(tls_->suites),
    });
    std::string().swap(roots);
    if (!tls) {
        const bool has_no_root = tls.error().kind() == ErrorKind::refused;
        co_return has_no_root ? failure(abi::K32_ERR_CERT, text::tls::no_usable_root) : short_of_memory();
    }
    tls_->client = std::move(*tls);
    const int number = socket.number();
    auto stream = co_await tls_->client->open(context_.loop, std::move(socket), tls_->name);
    if (!stream) {
        const bool is_late = stream.error().cause() == ErrorCause::none;
        co_return is_late ? failure(abi::K32_ERR_TIMEOUT, text::egress::timeout) : failure_of(stream.error());
    }
    connection_ = std::make_unique<TlsConnection>(context_, std::move(*stream), number);
    co_return SocketFailure();
}

} // namespace kube32::kubelet
