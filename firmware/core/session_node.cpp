// The node of a session's pod.
#include "session_node.hpp"

#include "words.hpp"

#include <algorithm>

namespace kube32::core {

using namespace wasm;

SessionNode::SessionNode(uint32_t most_looks, uint32_t slice, bool claim)
    : most_looks_(most_looks), slice_(slice), channels_(hub_, space),
      files_(claim ? std::vector<Mount>{{"/data", &volume_, false, true}} : std::vector<Mount>()) {}

void SessionNode::grant(std::string_view names) {
    for (unsigned grant = 1; grant < std::size(abi::grants); grant++) {
        const std::string wanted = "," + std::string(abi::grants[grant].name) + ",";
        if (names == "all" || ("," + std::string(names) + ",").find(wanted) != std::string::npos) {
            granted_ |= uint64_t(1) << grant;
        }
    }
}

void SessionNode::begin_response() {
    status_ = 0;
    unread_ = 0;
    headers_.clear();
    body_.clear();
}

std::string SessionNode::response() const {
    std::string text("response" + spaced(status_) + " " + percent(body_));
    for (const auto &[name, value] : headers_) {
        text += " " + percent(name) + "=" + percent(value);
    }
    return text;
}

void SessionNode::log(std::string_view line) {
    said_ += " log " + percent(line);
}

uint32_t SessionNode::random() {
    seed_ = seed_ * 6364136223846793005u + 1442695040888963407u;
    return uint32_t(seed_ >> 32);
}

std::optional<std::string_view> SessionNode::env(std::string_view name) {
    for (const auto &[key, value] : env_) {
        if (key == name) {
            return value;
        }
    }
    return std::nullopt;
}

void SessionNode::set_env(std::string name, std::string value) {
    const auto later =
        std::find_if(env_.begin(), env_.end(), [&](const auto &entry) { return entry.first > name; });
    env_.emplace(later, std::move(name), std::move(value));
}

std::optional<JoinedString> SessionNode::argument(uint32_t index) {
    return index < arguments_.size() ? std::optional(JoinedString{{arguments_[index]}}) : std::nullopt;
}

std::optional<JoinedString> SessionNode::variable(uint32_t index) {
    if (index >= env_.size()) {
        return std::nullopt;
    }
    const auto &[name, value] = *std::next(env_.begin(), ptrdiff_t(index));
    return JoinedString{{name, "=", value}};
}

int32_t SessionNode::publish(std::string_view topic, Bytes payload) {
    said_ += " publish " + percent(topic) + " " + percent(as_text(payload));
    return 0;
}

Trap SessionNode::poll() {
    looks_++;
    return looks_ > most_looks_                  ? Trap::deadline
           : slice_ != 0 && looks_ % slice_ == 0 ? Trap::paused
                                                 : Trap::none;
}

void SessionNode::head(uint32_t status, const ResponseHeaders &headers) {
    status_ = status;
    headers_ = headers;
}

int32_t SessionNode::body(Bytes piece) {
    const auto taken = uint32_t(std::min<size_t>(piece.size(), reads_ - unread_));
    body_ += as_text(piece.first(taken));
    unread_ += reads_ == ~uint32_t(0) ? 0 : taken;
    return int32_t(taken);
}

void SessionNode::answer(uint32_t status, std::string_view body) {
    status_ = status;
    headers_ = {{"Content-Type", "application/json"}};
    body_ = body;
}

void SessionNode::set_times(uint64_t pod_ms, uint64_t unix_ms) {
    time_us_ = 1000 * pod_ms;
    unix_ = unix_ms;
}

void SessionNode::add_event(std::string_view topic, Bytes payload) {
    events_.emplace_back(topic, as_text(payload));
}

} // namespace kube32::core
