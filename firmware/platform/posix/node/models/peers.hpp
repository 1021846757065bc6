// The scripted other end of a UART or of an I2C address. As in hardware/peers.py.
#pragma once

#include "kube32/base/bytes.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace kube32::hardware::models {

class Peer {
  public:
    // Each line of a script is "REQUEST:REPLY" in lower-case hex. Nothing if it is invalid.
    static std::optional<Peer> parse(std::string_view script) {
        Peer peer;
        while (!script.empty()) {
            const std::string_view line = script.substr(0, script.find('\n'));
            script.remove_prefix(std::min(script.size(), line.size() + 1));
            const size_t colon = line.find(':');
            const auto request = decode(line.substr(0, colon)), reply = decode(line.substr(colon + 1));
            if (colon == std::string_view::npos || !request || !reply) {
                return std::nullopt;
            }
            peer.replies_.emplace_back(*request, *reply);
        }
        return peer;
    }

    // The last write still counts for the new replies.
    void replace_replies(const Peer &other) { replies_ = other.replies_; }

    const auto &replies() const { return replies_; }
    bool is_empty() const { return replies_.empty(); }

    // The reply to the first request with which the bytes sent on a UART end.
    std::string_view reply_on_uart(std::string_view sent) const {
        for (const auto &[request, reply] : replies_) {
            if (!request.empty() && sent.ends_with(request)) {
                return reply;
            }
        }
        return {};
    }

    // A read gets the reply to the first request with which the last write began. False if there is none.
    bool transfer(Bytes out, MutableBytes in) {
        if (!out.empty()) {
            written_ = as_text(out);
        }
        for (const auto &[request, reply] : replies_) {
            if (written_.starts_with(request)) {
                std::ranges::fill(in, 0xFF);
                std::copy_n(reply.begin(), std::min(reply.size(), in.size()), in.begin());
                return true;
            }
        }
        return in.empty();
    }

  private:
    static std::optional<std::string> decode(std::string_view digits) {
        constexpr std::string_view all = "0123456789abcdef";
        if (digits.size() % 2 != 0 || digits.find_first_not_of(all) != std::string_view::npos) {
            return std::nullopt;
        }
        std::string bytes;
        for (size_t i = 0; i < digits.size(); i += 2) {
            bytes.push_back(char(all.find(digits[i]) << 4 | all.find(digits[i + 1])));
        }
        return bytes;
    }

    std::vector<std::pair<std::string, std::string>> replies_;
    std::string written_;
};

// By port or by address.
using Peers = std::map<uint32_t, Peer>;

} // namespace kube32::hardware::models
