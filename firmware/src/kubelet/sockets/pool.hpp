// A node's sockets, TLS sessions and host ports, of which each container reserves its share when it starts.
// It agrees with kubelet/_sockets/pool.py.
#pragma once

#include "../obstacle.hpp"

#include "kube32/async/tasks.hpp"
#include "kube32/kubelet/kubelet.hpp"
#include "kube32/wasm/sockets.hpp"

namespace kube32::kubelet {

class Connection;
class Registry;
class Services;

struct SocketShare {
    // What a container requests. It is nothing without the capability SOCKETS.
    static SocketShare of(JsonView container);
    // What the node has. A board on the USB link has no network.
    static SocketShare offered();
    // What the pod budget charges for it.
    uint64_t bytes() const;

    uint32_t sockets = 0; // with the host ports
    uint32_t tls_sessions = 0;
};

class SocketPool {
  public:
    SocketPool(async::Loop &its_loop, client::Api &its_api, const Options &options, const Registry &registry,
               const Services &services)
        : loop(its_loop), api(its_api), options_(options), registry_(registry), services_(services),
          lingering_(its_loop) {}

    // Why a container cannot have this share now, if it cannot. It then waits as it does for memory.
    Obstacle shortage(SocketShare share) const;
    void reserve(SocketShare share);
    void release(SocketShare share);

    // The address that host ports bind.
    const std::string &host() const { return options_.listen; }
    // Whether the node needs a port, also if it has not opened it yet.
    bool is_own(wasm::SocketPort port) const;
    // Whether NetworkPolicy lets an address reach a container's port. `pod` is NAMESPACE/NAME.
    bool admits(std::string_view pod, wasm::SocketPort port, uint32_t address) const;
    // Lets a connection deliver its data after its container has ended.
    void adopt(std::unique_ptr<Connection> connection);

    async::Loop &loop;
    client::Api &api;

  private:
    const Options &options_;
    const Registry &registry_;
    const Services &services_;
    SocketShare used_;
    async::Tasks lingering_;
};

} // namespace kube32::kubelet
