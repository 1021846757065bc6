// The kubelet: runs the pods that are bound to its node, serves them, reports the node. A pure API client.
#pragma once

#include "kube32/async/signal.hpp"
#include "kube32/client/api.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/hardware/fwd.hpp"
#include "kube32/kubelet/early_pod.hpp"
#include "kube32/kubelet/firmware.hpp"
#include "kube32/net/tls.hpp"

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace kube32::kubelet {

struct Options {
    std::string name;
    std::string ip; // where the API server reaches the node
    std::string listen = "0.0.0.0";
    uint16_t port = 0;  // 0: any
    std::string folder; // for modules
    // Where to listen for Ingresses; nowhere without a host.
    std::string ingress_host;
    uint16_t ingress_port = 0;
    bool any_ingress_port = false; // if that one is in use
    // On the control plane's own node: the ports of the API server, which no pod may take. 0: none.
    std::array<uint16_t, 2> api_ports = {};
    // Where programs on this machine ask for pods by name; nowhere without one, 0: any.
    std::optional<uint16_t> pod_port;
    uint64_t memory_bytes = 0;
    uint64_t memory_floor_bytes = 0; // to which the pod budget may shrink; 0: it is fixed
    uint32_t cluster_pods = 0;       // the cluster's limit, on the control plane's own node
    uint32_t pods = limits::node_pods;
    std::map<std::string, std::string> labels;
    std::string operating_system;
    std::string architecture;
    // What the API server proves itself with, where there is no TLS.
    std::string proof;
    std::string update_key;         // and what proves firmware there: it never travels
    std::string_view seal_key = {}; // see CodeCache::Options
    Firmware *firmware = nullptr;
    hardware::Board *hardware = nullptr;
    hardware::Card *card = nullptr;
    // On the control plane's own node: it listens here instead of on `port`, and reads the API server's
    // module files.
    net::PipePort *pipe = nullptr;
    // It starts no container, and only reports that in the status of its pods. It renews no Lease, so the
    // pods that can fail over do.
    bool is_safe_boot = false;
};

// What the console can be asked for, and what it answers: names and values.
inline constexpr std::string_view console_commands[] = {"STATUS", "STORE", "HEAP", "POOL", "TASKS", "NET"};
using Facts = std::vector<std::pair<std::string, std::string>>;

class Kubelet {
  public:
    Kubelet(async::Loop &loop, client::Api &api, Options options);
    ~Kubelet();

    // Opens the ports at which pods are served. It needs no control plane.
    Error start();
    // Starts the pods that cannot be running elsewhere. Optional, between `start` and `connect`.
    void resume();
    // Starts those of the pods that have run here before. Optional, directly after `start`.
    void start_early(std::vector<EarlyPod> pods);
    // Until `connect`: whether one of those drivers neither serves nor has met an obstacle yet.
    bool is_starting_early() const;
    // For a node that started without a network. Call it before `connect`.
    void set_address(const std::string &ip);
    static bool has_resumable_pods(const std::string &folder, std::string_view node);
    // Listens for the API server; the rest follows in the background. `ready` is set once the node is
    // registered and its pods are known. `server` asks for certificates of the cluster's CA; without it the
    // kubelet speaks plain HTTP.
    Error connect(net::Tls *server);
    // Why the chip was last reset, for those who read the node's log.
    void set_reset_reason(std::string reason);
    // Writes the Event FirmwareCrashed in the background, and calls `on_written` once the cluster has it.
    void report_crash(std::string description, std::function<void()> on_written);
    async::Signal &ready();
    bool is_ready() const;
    uint16_t port() const;
    uint16_t pod_port() const; // 0: none
    uint16_t ingress_port() const;
    // Why its Lease has not been renewed for too long; empty while it is.
    std::string_view lease_problem() const;
    // Why the API server refuses to create its Node; empty if it does not.
    std::string_view registration_problem() const;
    Facts facts(std::string_view command) const;
    // Adds its pods, its free memory and its address.
    void describe(hardware::NodeStatus &status) const;
    // When its Lease was last renewed, on the clock of `platform::boot_ms`; 0: not yet.
    uint64_t renewed_ms() const;
    // Why a reboot could lose the state of pods; empty if all of it fits in flash.
    std::string unsavable() const;
    // Has the pods go on elsewhere: at most `node_leave_ms`.
    async::Task<void> leave();
    // Saves the state of the pods that are still here: the next life of this node goes on with it. Returns
    // why one is lost, a line for each container.
    async::Task<std::string> keep();
    // Has the control plane save the pods that stay here and have a checkpoint interval: they go on elsewhere
    // when the node counts as lost, with all that they have done.
    async::Task<void> hand_in();
    // Ends all calls.
    async::Task<void> stop();

  private:
    class State;
    std::unique_ptr<State> state_;
};

} // namespace kube32::kubelet
