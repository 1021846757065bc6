// The health of Running Devices, from their drivers' reports. It is kept in RAM.
#pragma once

#include "kube32/api/device_reports.hpp"
#include "kube32/async/signal.hpp"
#include "kube32/controllers/controller.hpp"

namespace kube32::controllers::device {

class HealthChecks final : public api::DeviceListener {
  public:
    // `controller` gets the key of a Device when a check is due, and when it has ended.
    HealthChecks(api::Cluster &cluster, Controller &controller);
    ~HealthChecks();

    // The members "health" and "message", as far as they are known. Starts a check if one is due.
    Value follow(const Value &device, const Value &pod);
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

    std::shared_ptr<NodeQueue> queue_of(std::string_view node);
    async::Task<void> check(Value device, std::string run);
    void record(const std::string &key, const Value &report);

    api::Cluster &cluster_;
    Controller &controller_;
    // By key: the container's run, the last outcome seen, the times of the last and next check, the result.
    Value known_;
    std::vector<std::shared_ptr<NodeQueue>> queues_;
};

} // namespace kube32::controllers::device
