// What a node offers to the k32_net_* functions of one container.
#pragma once

#include "kube32/base/bytes.hpp"

#include <string_view>

namespace kube32::wasm {

struct SocketPort {
    uint16_t number = 0;
    bool is_udp = false;
    bool operator==(const SocketPort &) const = default;
};

struct TlsOptions {
    std::string_view name;
    Bytes roots;
    Bytes suites; // 2 bytes for each; empty for all
    bool verifies = false;
    bool keeps_certificates = false;
};

// The arguments have been checked, and lead into the pod's memory. Each function gives the result of the
// host function of its name, and none blocks.
class PodSockets {
  public:
    virtual ~PodSockets() = default;
    virtual int32_t connect(uint32_t id, std::string_view host, SocketPort port) = 0;
    // `peer` is empty, or has K32_NET_PEER_BYTES.
    virtual int32_t accept(uint32_t id, SocketPort port, MutableBytes peer) = 0;
    virtual int32_t send(uint32_t id, Bytes data) = 0;
    virtual int32_t receive(uint32_t id, MutableBytes into) = 0;
    virtual int32_t status(uint32_t id, uint32_t flags) = 0;
    virtual int32_t port_status(SocketPort port) = 0;
    virtual int32_t start_tls(uint32_t id, const TlsOptions &options) = 0;
    // `report` is one of K32_NET_TLS_*.
    virtual int32_t report_tls(uint32_t id, uint32_t report, uint32_t index, MutableBytes into) = 0;
    virtual int32_t close(uint32_t id) = 0;
};

} // namespace kube32::wasm
