// A terminal or socket of the console as a port of the USB link.
#pragma once

#include "kube32/net/serial_link.hpp"

#include <unistd.h>

#include <string>

namespace kube32::node {

class TerminalPort final : public net::LinkPort {
  public:
    TerminalPort(net::SerialLink &link, int terminal) : LinkPort(link), terminal_(terminal) {}

    bool write(Bytes data) override {
        if (!flush()) {
            return false;
        }
        print(as_text(data));
        return true;
    }

    // Text goes between frames. As on a chip, it is dropped if the computer does not read.
    void print(std::string_view text) {
        constexpr size_t most_unsent_bytes = 2048;
        if (unsent_.size() < most_unsent_bytes) {
            unsent_ += text;
        }
        flush();
    }

  private:
    bool flush() {
        const ssize_t sent = unsent_.empty() ? 0 : ::write(terminal_, unsent_.data(), unsent_.size());
        unsent_.erase(0, sent > 0 ? size_t(sent) : 0);
        return unsent_.empty();
    }

    const int terminal_;
    std::string unsent_;
};

} // namespace kube32::node
