// What all pods of a node share.
#pragma once

#include "account_tokens.hpp"
#include "events.hpp"
#include "modules.hpp"
#include "run.hpp"
#include "throttle.hpp"

#include "kube32/kubelet/firmware.hpp"

#include <functional>

namespace kube32::kubelet {

class Roster;
class SocketPool;

struct Node {
    async::Loop &loop;
    client::Api &api;
    Modules &modules;
    Surroundings &surroundings;
    Events &events;
    AccountTokens &tokens;
    NodeFacts facts;
    std::string folder;
    // Of the memory for pods.
    std::function<uint64_t()> free_bytes;
    Firmware *firmware = nullptr; // nothing: it cannot be updated over the network
    uint64_t room_until_ms = 0;   // when a node that stops no longer waits for room on a full disk
    hardware::Board *hardware = nullptr;
    std::string reset_reason = {}; // only a chip has one
    wasm::Stack *stack = nullptr;  // which all pods share
    Roster *roster = nullptr;
    SocketPool *sockets = nullptr;
    uint32_t max_pods = 0;
    bool is_safe_boot = false;
    bool is_leaving = false; // it drains itself before it stops
    Throttle starts = {};
    std::string restarted_pods = {}; // which an OTA update does not save; see saving_space.hpp
};

} // namespace kube32::kubelet
