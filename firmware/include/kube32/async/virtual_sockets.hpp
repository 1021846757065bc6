// Sockets that the program implements itself. The loop waits for them as it does for those of the system.
#pragma once

#include <cstdint>

namespace kube32::async {

class VirtualSockets {
  public:
    static constexpr int first_number = 1 << 24; // above every descriptor of the system

    // Called at the start of each turn. Returns the time in ms until it needs the next one.
    virtual uint32_t service(uint64_t now_ms) = 0;
    // Called after `service` for each waiting task, the one that has waited longest first.
    virtual bool is_ready(int socket, bool to_write) = 0;

  protected:
    ~VirtualSockets() = default;
};

inline bool is_virtual(int socket) {
    return socket >= VirtualSockets::first_number;
}

// For a program with one loop. nullptr: there are none.
void use_virtual_sockets(VirtualSockets *sockets);

} // namespace kube32::async
