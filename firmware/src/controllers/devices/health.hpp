// The health of Running Devices, from their drivers' reports. It is kept in RAM.
#pragma once

#include "kube32/api/device_reports.hpp"
#include "kube32/async/signal.hpp"
#include "kube32/controllers/controller.hpp"

namespace kube32::controllers::device {

// It is a controller of its own, so that a check with the same result costs the Device's controller nothing.
class HealthChecks final : public Controller, public api::DeviceListener {
  public:
    // `devices` gets the key of a Device whose health or message has changed.
    HealthChecks(api::Cluster &in, Controller &devices);
    ~HealthChecks() override;

    // The members "health" and "message", as far as they are known. The Device is checked from now on.
    Value follow(const Value &device, const Value &pod);
    // Starts a check if one is due.
    api::Failure reconcile(std::string_view key) override;
    void forget(std::string_view key) { known_.erase(key); }
    // An event only makes a check due, so a lost or forged one cannot leave a wrong status.
    void heard(std::string_view key, std::string_view payload) override;

  private:
    // The checks of one node take turns. A timeout closes the connection, and the next one costs a board a
    // TLS handshake, so all of them pause then.
    struct NodeQueue {
        NodeQueue(async::Loop &loop, std::string_view name) : node(name), turn(loop) {}
        const std::string node;
        async::Turn turn;
        uint32_t pause_ms = 0; // after the last check
    };

    struct LossListener final : async::Waiter {
        explicit LossListener(HealthChecks &of) : checks(of) {}
        void wake() override { checks.distrust_events(); }
        HealthChecks &checks;
    };

    void distrust_events();
    std::shared_ptr<NodeQueue> queue_of(std::string_view node);
    async::Task<void> check(Value device, std::string run);
    void record(const std::string &key, const Value &report);

    Controller &devices_;
    // By key: the container's run, the last outcome seen, the times of the last and next check, the result.
    // "reliable": a built-in driver publishes each change, and on this node no event gets lost unnoticed.
    // It is checked only while "unconfirmed": no check has agreed with its last event.
    Value known_;
    LossListener on_loss_{*this};
    std::vector<std::shared_ptr<NodeQueue>> queues_;
};

} // namespace kube32::controllers::device
