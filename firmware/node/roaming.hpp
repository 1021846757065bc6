// When a board looks for a stronger access point of its network. After a power cut it joins the one that
// starts first, which may be the most distant.
#pragma once

#include <cstdint>

namespace kube32::node {

class NetworkDriver;

class Roaming {
  public:
    // Call it about once a second. It blocks during a scan. True: the board should reconnect, which selects
    // the strongest access point.
    bool should_reconnect(NetworkDriver &driver, bool is_up, uint64_t now_ms);

  private:
    uint64_t since_ms_ = 0; // the last check, or the last time without a link
    uint32_t scans_ = 0;    // since the link was last lost
    bool is_reconnecting_ = false;
};

} // namespace kube32::node
