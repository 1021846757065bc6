// For tests: a chip's resets, supervisor and Wi-Fi. KUBE32_CHIP names a file that a test shares with the
// node.
//
// The file outlasts the process, as pins outlast a reset of the CPUs. A test cuts the power by deleting it.
#pragma once

#include "models/wires.hpp"

#include "node/commands.hpp"
#include "node/supervisor.hpp"

namespace kube32::node {

class ChipModel final : Supervisor::System, NetworkDriver {
  public:
    enum class AccessPoint : uint8_t { on, off, stalled }; // stalled: an attempt neither succeeds nor fails

    // tests/e2e/support/chip.py has the same layout. A new file is all zeros.
    struct File {
        std::atomic<bool> has_crashed; // the next start follows a panic
        std::atomic<bool> hangs;       // the node's task is to stop, or has stopped
        std::atomic<bool> is_hung;     // it has stopped
        std::atomic<AccessPoint> access_point;
        SafeBoot safe_boot;
        hardware::models::Wires::Probes pins;
    };

    // Null without the variable.
    static Result<std::unique_ptr<ChipModel>> open();
    explicit ChipModel(File &file);

    hardware::models::Wires::Probes &pins() { return file_.pins; }
    Network &network() { return network_; }
    bool is_safe_boot() const { return supervisor_.is_safe_boot(); }
    bool claim_early_start() { return supervisor_.claim_early_start(); }

    // On another thread than the node's.
    void supervise() { supervisor_.tick(); }
    // On the node's loop, until it is cancelled.
    async::Task<void> beat(async::Loop &loop, Commands &commands);

  private:
    uint64_t uptime_ms() const override;
    void log(std::string_view line) override;
    void abort() override;

    bool is_wireless() const override { return true; }
    bool open(Network & /*network*/) override { return true; }
    bool start(const WifiCredentials & /*wifi*/, const std::string & /*hostname*/) override { return true; }
    void stop() override {}
    bool connect() override;
    bool has_address() const override { return file_.access_point == AccessPoint::on; }

    File &file_;
    const uint64_t booted_ms_;
    Network network_;
    Supervisor supervisor_;
};

} // namespace kube32::node
