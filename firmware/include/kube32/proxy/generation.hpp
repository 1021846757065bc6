// Keeps an abandoned request from running after a later one: "Request order" in
// docs/internals/architecture.md. net/generation.py is the same in Python.
#pragma once

#include "kube32/net/head.hpp"

#include <string>
#include <vector>

namespace kube32::proxy {

// For the receiver: whether a request with this header may run now. It raises `least`, which a refusal
// reports.
bool admits(uint64_t &least, std::optional<std::string_view> header);

// For the sender: one transmission. If it ends without a response, the sender's generation rises.
class Attempt {
  public:
    // Adds the header, which refers to this object. Without a `generation` it does nothing.
    Attempt(uint64_t *generation, std::vector<net::Header> &headers);
    ~Attempt();
    Attempt(const Attempt &) = delete;
    Attempt &operator=(const Attempt &) = delete;

    // Call it with the response. True if the request did not run, and is to be sent again.
    bool is_superseded(const net::Headers &response);

  private:
    uint64_t *generation_;
    uint64_t sent_ = 0;
    std::string text_;
};

} // namespace kube32::proxy
