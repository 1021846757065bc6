// A pod as its node calls it: begin, then requests, events and ticks, or the entry point. How each is made of
// the module's exports is known here alone. One call at a time; it may pause (`Wish`) and goes on later.
#pragma once

#include "kube32/wasm/instance.hpp"
#include "kube32/wasm/pod_abi.hpp"
#include "kube32/wasm/pod_services.hpp"

#include <array>

namespace kube32::wasm {

// The host functions of one pod, and what they know from call to call.
class PodHost final : public Host {
  public:
    explicit PodHost(PodServices &services) : services_(services) {}

    uint64_t call(uint16_t number, const uint32_t *arguments, PodMemory memory, Trap &trap) override;
    Trap poll() override;
    void call_ended() override;
    bool pins_memory() const override {
        return wish_.kind == Wish::Kind::answer || wish_.kind == Wish::Kind::device;
    }
    PodServices &services() { return services_; }

    // What the paused call waits for.
    const Wish &wish() const { return wish_; }
    // The second half of the function that paused: its result, or paused again.
    uint64_t go_on(const Outcome &outcome, PodMemory memory, Trap &trap);
    // The code that k32_exit was called with.
    int32_t exit_code() const { return exit_code_; }

    // A request is handled from `open` to `close`. `close` ends a response that has begun, and returns
    // whether there is one: a pod that fails takes back what the client has not seen.
    void open(const Request &request, Client &client);
    bool close(Trap trap);
    // For k32_resp_asset. `take_response` adds headers and sends the head; the body and its end are the
    // caller's.
    const Request &request() const { return *response_.request; }
    Client &take_response(uint32_t status, const ResponseHeaders &headers) {
        response_.begun = response_.sent = response_.ended = true;
        response_.headers.insert(response_.headers.end(), headers.begin(), headers.end());
        response_.client->head(status, response_.headers);
        return *response_.client;
    }

  private:
    friend struct HostCall;
    struct Response {
        const Request *request = nullptr;
        Client *client = nullptr;
        bool begun = false;
        bool sent = false; // the head has gone
        bool ended = false;
        uint32_t status = 0;
        ResponseHeaders headers;
    };

    PodServices &services_;
    Response response_;
    Wish wish_;
    std::array<std::string, 2> output_;   // the unfinished lines of stdout and stderr
    const uint32_t *arguments_ = nullptr; // of the function that paused
    uint32_t written_ = 0;                // of its bytes
    int32_t http_status_ = 0;
    int32_t exit_code_ = 0;
    std::array<uint8_t, abi_functions / 8 + 1> denied_{}; // functions whose refusal was logged
};

class Pod {
  public:
    enum class Progress : uint8_t {
        done,
        waits,  // for `wish`: nothing but `go_on` and `stop` may be called
        ended,  // the container has ended itself, with `exit_code`
        failed, // `error` says why; kind refused when the pod itself said that it cannot begin
    };

    // `instance` was started with `host`, and both outlive the pod. Its start function may be paused.
    Pod(Instance &instance, PodHost &host, bool restored);

    bool takes_requests() const { return takes("k32_handle"); }
    bool takes_events() const { return takes("k32_event"); }
    bool takes_ticks() const { return takes("k32_tick"); }
    bool takes_stop() const { return takes("k32_stop"); }

    // Constructors and k32_init, or k32_restored in a restored instance.
    Progress begin();
    // What these are given stays there until they are done. The client gets an answer, unless the call was
    // interrupted.
    Progress handle(const Request &request, Client &client);
    Progress event(std::string_view topic, Bytes payload);
    Progress tick();
    Progress before_stop();
    // The entry point, to its end: never done, but ended.
    Progress run();

    const Wish &wish() const { return host_.wish(); }
    Progress go_on(const Outcome &outcome = {});
    // Ends the paused call: deadline or interrupted.
    Progress stop(Trap why);

    const Error &error() const { return error_; }
    // Why the last call came back before its end, and which export it was.
    Trap trap() const { return trap_; }
    std::string_view called() const { return name_; }
    int32_t exit_code() const { return exit_code_; }
    // After a tick: how soon the pod wants the next one; 0 for its interval.
    uint32_t next_tick_ms() const { return next_tick_ms_; }

  private:
    enum class Step : uint8_t {
        none,
        start,
        constructors,
        begin,
        room_for_request,
        request,
        room_for_event,
        event,
        tick,
        before_stop,
        run
    };

    bool takes(std::string_view name) const;
    Progress call(Step step, std::string_view name, std::initializer_list<uint32_t> arguments);
    Progress next(Error error, Trap trap);
    Progress initialise();
    Progress begun(int32_t result);
    Progress request_placed(uint32_t place);
    Progress event_placed(uint32_t place);
    void end_request(Trap trap, Step step);
    uint32_t now_ms();

    Instance &instance_;
    PodHost &host_;
    const bool restored_;
    Step step_;
    std::string_view name_; // of the export that is called
    Value result_{};
    const Request *request_ = nullptr;
    Client *client_ = nullptr;
    uint32_t length_ = 0; // of the block
    std::string_view topic_;
    Bytes payload_;
    Error error_;
    Trap trap_ = Trap::none;
    int32_t exit_code_ = 0;
    uint32_t next_tick_ms_ = 0;
};

} // namespace kube32::wasm
