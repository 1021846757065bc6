// Why a container cannot start now.
#pragma once

#include "words.hpp"

#include "kube32/generated/messages.hpp"
#include "kube32/hardware/fwd.hpp"
#include "kube32/platform/files.hpp"

#include <cstdint>
#include <string>

namespace kube32::kubelet {

struct Obstacle {
    enum class Kind : uint8_t {
        none,
        name,   // the image is the name of no module
        image,  // the module is missing
        pull,   // the control plane has yet to pull it
        config, // what the spec names is missing, or refused
        mount,  // so is `volume`
        memory, // the node has no room
    };
    Kind kind = Kind::none;
    std::string message;
    bool is_lasting = false; // until the pod changes
    ErrorCause cause = ErrorCause::none;
    std::string volume = {};
    explicit operator bool() const { return kind != Kind::none; }
};

inline Obstacle config_obstacle(std::string message, bool is_lasting = false) {
    return {Obstacle::Kind::config, std::move(message), is_lasting, {}};
}

// A ConfigMap, a Secret or one of their keys does not exist.
inline Obstacle input_obstacle(std::string message) {
    return {Obstacle::Kind::config, std::move(message), false, ErrorCause::input_missing};
}

// The node has no piece of memory of this size.
inline Obstacle short_of(uint64_t bytes, uint64_t largest) {
    return {Obstacle::Kind::memory,
            words(text::statuses::no_memory_piece, static_cast<unsigned long long>(largest),
                  static_cast<unsigned long long>(bytes)),
            false,
            {}};
}

// What pods are told of their node.
struct NodeFacts {
    std::string name;
    std::string ip;
    uint64_t memory_bytes = 0;      // for pods
    hardware::Card *card = nullptr; // also if its slot is empty
};

} // namespace kube32::kubelet
