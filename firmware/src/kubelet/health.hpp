// The health of a container's runs: probes and hooks, and what follows when one of them fails.
//
// A probe is a call like any other: it waits its turn, is not made while the pod is frozen, and one that
// takes too long has failed without ending the call that made it wait. A container that was restored has
// started already, on another node: neither its startup probe nor initial delays are waited for again.
#pragma once

#include "run.hpp"
#include "status.hpp"

#include "kube32/async/tasks.hpp"
#include "kube32/client/api.hpp"

namespace kube32::kubelet {

// What the container does when its health says so.
class Patient {
  public:
    virtual ~Patient() = default;
    virtual void health_changed() = 0;
    virtual void unhealthy(std::string message) = 0;
    // Ends the run: `told` is the Event's text, empty for a postStart hook, and `cause` the status'.
    virtual void end_for_health(std::string told, std::string cause, uint64_t grace_ms) = 0;
    virtual void hook_failed(std::string cause) = 0;
};

class Health {
  public:
    Health(async::Loop &loop, Patient &patient, Record &record, std::string ip)
        : loop_(loop), patient_(patient), record_(record), ip_(std::move(ip)), tasks_(loop) {}

    // A run is about to be reported as running; `go_on` follows.
    void begin(client::ObjectPtr pod, JsonView container, Run &run, bool restored);
    // It takes calls from now on.
    void go_on();
    // No probe is made from now on. Not called by one of them.
    void rest() { tasks_.close(); }
    // The run is over.
    void stop();
    // Runs the preStop hook; why it failed, or nothing.
    async::Task<std::string> before_stop(client::ObjectPtr pod, JsonView container, Run &run);

  private:
    struct Outcome {
        enum class Kind : uint8_t { good, bad, unknown, wrong };
        Kind kind = Kind::unknown; // unknown: it could not be made; wrong: the probe itself is
        std::string why = {};
    };
    enum class Kind : uint8_t { startup, liveness, readiness };

    async::Task<void> watch();
    async::Task<bool> starts(JsonView probe);
    async::Task<void> stays_alive(JsonView probe);
    async::Task<void> tells_readiness(JsonView probe);
    async::Task<bool> next(Kind kind, JsonView probe, bool is_first);
    async::Task<Outcome> probe_once(JsonView probe);
    async::Task<Outcome> ask(JsonView wanted, JsonView container, Run &run, uint64_t timeout_ms,
                             bool is_hook);
    async::Task<std::string> run_hook(JsonView hook, JsonView container, Run &run);
    async::Task<void> after_start(JsonView hook);
    void give_up(Kind kind);

    async::Loop &loop_;
    Patient &patient_;
    Record &record_;
    const std::string ip_;
    client::ObjectPtr pod_; // what `container_` lies in
    JsonView container_;
    Run *run_ = nullptr;
    bool is_restored_ = false;
    uint64_t begun_ms_ = 0;
    async::Tasks tasks_;
};

} // namespace kube32::kubelet
