// The control plane role: API server, controllers and the board's own kubelet, on one loop.
#pragma once

#include "commands.hpp"
#include "control_plane_storage.hpp"

namespace kube32::node {

struct ServerOptions {
    std::string host = "0.0.0.0";
    uint16_t port = 6443; // 0: any
    // For nodes without TLS; off without a port.
    std::string plain_host = "0.0.0.0";
    std::optional<uint16_t> plain_port;
    // Further names in the certificate. The first one replaces the node's address in the URL.
    std::vector<std::string> advertise;
    std::string mdns_name;     // answered by mDNS, in the certificate, and given to joining workers
    size_t psram_bytes = 0;    // selects the cluster's limits; 0: the smallest
    bool names_itself = false; // `mdns_name` is derived from the node's name, where mDNS can work
    // Called once requests are accepted, before the own node starts. An error stops the control plane.
    std::function<Error()> on_serving;
    std::function<void()> on_join_token_rotated;
};

// Sets the pods and the memory that the control plane's own node offers.
void size_own_node(Options &options, size_t psram_bytes);

class ControlPlane final : public ControlPlaneStatus {
  public:
    ControlPlane(async::Loop &loop, ControlPlaneStorage &storage, Machine &machine, Commands &commands)
        : loop_(loop), storage_(storage), machine_(machine), commands_(commands) {
        commands.note_control_plane(this);
    }
    ~ControlPlane() override { commands_.note_control_plane(nullptr); }

    // Serves until the machine is asked to stop or restart. `options` are those of the own node, whose
    // `data_dir` must lead to the storage's files. Until the machine has an address, only the own node's
    // stored pods run, as on a worker.
    async::Task<Error> run(Options options, ServerOptions server);

    bool is_serving() const { return serving_ != nullptr; }
    // Only while it is serving.
    std::string_view url() const;
    uint16_t port() const;
    std::string_view plain() const; // HOST:PORT, or ""
    std::string_view ca() const;
    std::string ca_fingerprint() const;
    std::string_view admin_token() const;
    std::string_view join_token() const;

    kubelet::Facts store_facts() const override { return storage_.facts(); }
    kubelet::Facts kubeconfig_facts() const override;
    uint64_t last_request_ms() const override;

  private:
    struct Serving;
    struct Life;

    async::Loop &loop_;
    ControlPlaneStorage &storage_;
    Machine &machine_;
    Commands &commands_;
    Serving *serving_ = nullptr;
};

} // namespace kube32::node
