// What the sockets of one container share.
#pragma once

#include "../log.hpp"

#include "kube32/async/signal.hpp"
#include "kube32/base/bytes.hpp"
#include "kube32/base/pod_pool.hpp"

#include <memory>
#include <vector>

namespace kube32::kubelet {

class Connection;

class SocketContext {
  public:
    // `stir` is set whenever the pod should get an early tick.
    SocketContext(async::Loop &its_loop, async::Signal &stir, Log &log, uint32_t sockets);
    ~SocketContext();

    void wake();
    // Whether `wake` was called since the last time.
    bool take_news() { return std::exchange(has_news_, false); }
    // Writes to the pod's log, unless the line repeats the last one.
    void log(const std::string &line);

    // Keeps a closed connection until it has delivered its data.
    void linger(std::unique_ptr<Connection> connection);
    std::vector<std::unique_ptr<Connection>> take_lingering();
    // Waits until a TCP connection may begin. The lingering ones count among the container's sockets.
    async::Task<void> until_affordable();

    async::Loop &loop;
    const uint32_t allowed_sockets;
    uint32_t used_sockets = 0; // with the host ports
    // One receive buffer for each allowed socket. They move with the linear memories of the pod pool.
    memory::LinearMemory buffers{memory::LinearMemory::Use::buffers};
    uint32_t used_buffers = 0; // bits

  private:
    bool is_affordable();

    async::Signal &stir_;
    Log &log_;
    std::vector<std::unique_ptr<Connection>> lingering_;
    uint32_t last_line_checksum_ = 0;
    bool has_news_ = false;
};

} // namespace kube32::kubelet
