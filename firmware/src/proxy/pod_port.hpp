// The pod port: plain HTTP on loopback for pods by name, for curl and scripts (--pod-port).
//
// The header X-Kube32-Pod: NAMESPACE/NAME chooses the pod. Every web page in the user's browser can send
// requests to loopback, so that only those are served which no foreign page has caused.
#pragma once

#include "door.hpp"

namespace kube32::proxy {

class PodPort final : public Door {
  public:
    static constexpr std::string_view host = "127.0.0.1";

    PodPort(async::Loop &loop, Forwarder &forwarder, const RouteTable &table, Viewers &viewers,
            Listeners::Served served)
        : Door(loop, forwarder, table, viewers), served_(std::move(served)) {}

  private:
    std::optional<ServicePort> choose(const net::Exchange &exchange, std::string_view path,
                                      PodAnswer &instead) const override;
    PodAnswer in_place_of(PodAnswer missed, const ServicePort &port) const override;

    const Listeners::Served served_;
};

} // namespace kube32::proxy
