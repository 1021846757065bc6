// What a node is told: who it is, and where its control plane is.
#pragma once

#include "kube32/generated/limits.hpp"
#include "kube32/hardware/fwd.hpp"
#include "kube32/kubelet/early_pod.hpp"
#include "kube32/kubelet/firmware.hpp"
#include "kube32/net/client.hpp"

#include <array>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace kube32::node {

struct Options {
    std::string name = "board";
    std::string data_dir; // for its modules and credentials, and pods while it is stopped
    std::string node_ip;  // where the control plane reaches it; empty: at the machine's own address
    std::string listen = "0.0.0.0";
    uint16_t port = 0;         // for the control plane's requests; 0: any
    bool keeps_pods = true;    // that are still here when it stops
    bool is_safe_boot = false; // see kubelet::Options
    std::string ingress_host;
    uint16_t ingress_port = 0;
    bool any_ingress_port = false;    // if that one is in use
    std::optional<uint16_t> pod_port; // where programs on this machine ask for pods by name
    uint64_t memory_bytes = limits::node_memory_bytes;
    uint64_t memory_floor_bytes = 0; // see kubelet::Options
    uint32_t cluster_pods = 0;
    uint32_t pods = limits::node_pods;
    std::map<std::string, std::string> labels;
    std::string operating_system;
    std::string architecture;
    kubelet::Firmware *firmware = nullptr; // how it is updated over the network; nothing: not at all
    hardware::Board *hardware = nullptr;
    hardware::Card *card = nullptr;

    // Of the control plane.
    std::string server;
    net::Place place;
    std::string ca;                 // PEM; empty: it is asked for, and known by its fingerprint
    std::string fingerprint;        // SHA-256 of its certificate, in hex
    std::string secret;             // what joins
    bool is_plain = false;          // without TLS; `secret` is the node's own token
    std::string update_key;         // then proves firmware; it never travels
    std::string_view seal_key = {}; // for the seals of translated code; it outlives the node
    bool is_patient = false;        // it waits for a control plane that is away

    // Only on the control plane's own node, which does not join: `secret` is its token.
    net::PipePort *kubelet_pipe = nullptr;
    std::array<uint16_t, 2> api_ports = {};               // see kubelet::Options
    std::vector<kubelet::EarlyPod> *early_pods = nullptr; // the start takes them
    // Starts the API server once `node_ip` is set, and sets `server` and `secret`.
    std::function<async::Task<Error>(Options &)> open_cluster;
    std::function<async::Task<void>()> before_stop;
};

// "https://HOST:PORT"; scheme and port may be left out. Without TLS "http://HOST:PORT".
Error read_server(std::string_view url, Options &into);
// The token that belongs to it, as `kube32-sim invite` and `kube32-cli node add` print it.
Error read_token(std::string_view token, Options &into);

std::string from_base64(std::string_view text);

} // namespace kube32::node
