// What a container's spec gives its table when it starts.
#include "table.hpp"

#include "datagrams.hpp"
#include "tcp_port.hpp"

#include "kube32/formats/strings.hpp"
#include "kube32/generated/messages_egress.hpp"
#include "kube32/generated/messages_protections.hpp"
#include "kube32/generated/messages_sockets.hpp"
#include "kube32/generated/names.hpp"

#include <cerrno>

namespace kube32::kubelet {

namespace {

// The port at which the pod accepts its HTTP requests as connections, or 0.
uint16_t http_port_of(const client::Object &pod) {
    constexpr size_t most_digits = 5;
    const std::string value = pod.annotation(names::ann_http_socket);
    const int64_t number = is_digits(value) && value.size() <= most_digits ? *parse_integer(value) : 0;
    return number <= UINT16_MAX ? uint16_t(number) : 0;
}

template <class Kind>
Error open_as(std::unique_ptr<Port> &port, SocketContext &context, const SocketPool &pool,
              wasm::SocketPort own, std::function<bool(Peer)> admits) {
    if (pool.is_own(own)) {
        return net::not_bound(pool.host(), own.number, EADDRINUSE);
    }
    auto made = std::make_unique<Kind>(context);
    made->admits = std::move(admits);
    Error error = made->open(pool.host(), own.number);
    port = std::move(made);
    return error;
}

} // namespace

Obstacle SocketTable::open(const client::Object &pod, JsonView container, uint32_t body_bytes) {
    const bool has_pool = memory::pod_pool_bytes() != 0;
    const uint64_t bytes = has_pool ? share_.bytes() : SocketShare{share_.sockets}.bytes();
    if (bytes != 0 && !context_.buffers.reserve(bytes)) {
        return short_of(bytes, memory::largest_for_pod());
    }
    if (const uint16_t number = http_port_of(pod)) {
        auto port = std::make_unique<RequestPort>(context_, body_bytes);
        requests_ = port.get();
        ports_.push_back({{number, false}, std::move(port)});
    }
    for (const JsonView row : container["ports"]) {
        const bool is_host_port = row["hostPort"].number() != 0 && !row["protocol"].is("SCTP");
        if (Obstacle obstacle = is_host_port ? open_host_port(row) : Obstacle()) {
            return obstacle;
        }
    }
    return {};
}

Obstacle SocketTable::open_host_port(JsonView row) {
    if (const std::string address = row["hostIP"].text(); !address.empty() && address != "0.0.0.0") {
        return config_obstacle(std::string(text::protections::host_ip.text));
    }
    if (context_.used_sockets == share_.sockets) {
        const std::string line = words(text::sockets::none_left, share_.sockets);
        std::string_view message = line;
        consume(message, "[kube32] ");
        return config_obstacle(std::string(message));
    }
    const wasm::SocketPort own{uint16_t(row["hostPort"].number()), row["protocol"].is("UDP")};
    const wasm::SocketPort inner{uint16_t(row["containerPort"].number()), own.is_udp};
    const auto gate = [this, inner](Peer peer) { return admits(inner, peer); };
    std::unique_ptr<Port> port;
    const Error error = own.is_udp ? open_as<UdpSocket>(port, context_, pool_, own, gate)
                                   : open_as<TcpPort>(port, context_, pool_, own, gate);
    if (error.cause() == ErrorCause::address_in_use) {
        return config_obstacle(words(text::sockets::port_in_use, port_text(own)));
    }
    if (error) {
        return config_obstacle(std::string("cannot open the host port ").append(error.text()));
    }
    context_.used_sockets++;
    ports_.push_back({inner, std::move(port)});
    return {};
}

bool SocketTable::admits(wasm::SocketPort port, Peer peer) {
    const bool is_admitted = pool_.admits(reviews_.pod(), port, peer.address);
    if (!is_admitted) {
        context_.log(words(text::egress::peer_denied, port_text(port)));
    }
    return is_admitted;
}

} // namespace kube32::kubelet
