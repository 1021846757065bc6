// One run of a container: an instance and the calls into it, one at a time.
//
// Everything happens on the node's one loop. A pod that computes gives way after `slice_ms`, so that others,
// the network and the Lease go on; one that waits costs nothing. A freeze takes effect between two calls.
// From then on the pod's clock stands still, events are held, and requests are refused as not delivered.
//
// A pod that accepts its requests at a socket responds over several calls. Those continue despite a freeze or
// a stop, until the accepted requests have their responses or the freeze's wait is over. The fence does not
// wait.
//
// A freeze also waits for the pod's outbound calls: HTTP calls that are not streams, and sockets whose peer
// the pod waits for. While one is slow, the pod serves as usual. Only a forced freeze outlasts such a call.
#pragma once

#include "call.hpp"
#include "kept_report.hpp"
#include "log.hpp"
#include "open_call.hpp"
#include "packed_variables.hpp"
#include "publisher.hpp"
#include "ticks.hpp"

#include "kube32/async/tasks.hpp"
#include "kube32/client/api.hpp"
#include "kube32/formats/k32s.hpp"
#include "kube32/hardware/fwd.hpp"
#include "kube32/platform/virtual_time.hpp"
#include "kube32/wasm/pod.hpp"
#include "kube32/wasm/state.hpp"

#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>

namespace kube32::kubelet {

class PodStorage;
class RequestPort;
class SavedStates;
class SocketPool;
class SocketTable;
struct Obstacle;

struct Event {
    std::string topic;
    std::string payload;
    bool is_repeat = false; // a kept report that has not changed
};

// How a run ended, as `state.terminated` shows it.
struct Exit {
    std::string reason;
    int32_t code = 0;
    std::string message = {};
    bool restore_failed = false;
    ErrorCause cause = ErrorCause::none;
    std::vector<std::string> places = {}; // the calls that led to a trap, if there was more than one
};

// What a run asks of its node.
class Surroundings {
  public:
    virtual ~Surroundings() = default;
    // Where the events go that a pod publishes, by its uid.
    virtual PublisherPtr publisher(const std::string &space, const std::string &uid) = 0;
    // How many pods of this node get an event.
    virtual int32_t subscribers(std::string_view space, std::string_view topic) = 0;
    // A call of a pod, as proxy::ServiceCalls::ask.
    virtual async::Task<int32_t> ask_service(std::string space, std::string pod, wasm::ServiceCall call,
                                             proxy::Transfer &transfer, uint32_t wait_ms,
                                             std::string &cause) = 0;
    // The variables that name a namespace's Services.
    virtual proxy::ServiceLinks service_variables(std::string_view space) = 0;
    // Whether the node cannot have been declared lost.
    virtual bool lease_is_fresh() = 0;
    virtual wasm::ChannelHub &channels() = 0;
    // As k32_pod_serial.
    virtual int32_t pod_serial(const std::string &, const std::string &) { return 0; }
    // The serial of a Device's kept report, or 0 if the pod `watcher` is not subscribed to that Device.
    virtual int32_t report_serial(const client::Object & /*watcher*/, std::string_view /*device*/) {
        return 0;
    }
    // Tells the subscribers of a driver's Device that its report has changed, or is no longer kept.
    virtual void announce_report(const client::Object & /*driver*/, KeptReport::News) {}
    virtual SavedStates *saved_states() { return nullptr; }
};

using ModulePtr = std::shared_ptr<const wasm::Module>;

class Run final : public wasm::PodServices, public wasm::Carried {
  public:
    struct Settings {
        uint64_t grants = 1; // bits
        std::optional<uint64_t> memory_limit;
        uint32_t tick_ms = 0;                             // 0: no ticks
        uint64_t budget_ms = limits::pod_call_timeout_ms; // 0: a call may take for ever
        uint32_t request_bytes = abi::request_bytes;
        bool restored = false;
        bool is_guarded = false;    // the pod may be started elsewhere when its node is out of reach
        bool holds_outputs = false; // its pins keep driving after it has ended
        bool is_built_in_driver = false;
        const std::shared_ptr<const client::Object> *object = nullptr; // the pod's newest, kept by its worker
        wasm::Stack *stack = nullptr;
        hardware::Board *board = nullptr;
        std::shared_ptr<hardware::Claim> claim = {};
        std::shared_ptr<PodStorage> storage = {};
    };
    enum Holder : uint8_t { move = 1, fence = 2, start = 4, save = 8 };
    // What a freeze does about an outbound call that outlasts its timeout.
    enum class Urgency : uint8_t {
        patient,     // it fails
        forced,      // a migration ends the call, and a save leaves it open
        last_chance, // forced, for a node that stops: the running call may then use the default budget
    };

    Run(async::Loop &loop, Surroundings &node, ModulePtr module, Log &log, PublisherPtr publisher,
        Settings settings);
    ~Run() override;

    // What the pod finds around it, before its first call.
    void surround(const Environment &environment, std::vector<std::string> arguments, wasm::FileTable files) {
        arguments_ = std::move(arguments);
        environment_ = PackedVariables(environment);
        files_ = std::move(files);
    }
    // For a container with the capability SOCKETS, before `prepare`. The pool must have its share.
    Obstacle open_sockets(SocketPool &pool, JsonView container);
    // Makes the instance; its start function may wait, which `live` goes on with. Error as Instance::start.
    Error prepare(wasm::Trap *trap = nullptr);
    // The end of a container whose `prepare` has trapped.
    Exit exit_of_start(const Error &error, wasm::Trap trap) const;
    // The memory that the instance was to have.
    uint64_t wanted_bytes() const { return instance_.plan().limit_bytes; }
    // Begins, serves until it is stopped, traps or ends itself.
    async::Task<Exit> live();
    bool has_begun() const { return begun_.is_set(); }
    async::Signal &begun() { return begun_; }
    bool has_ended() const { return ended_; }
    // Whether a tick has ended without asking for the next one early. Rules have then sent their first
    // commands.
    bool has_caught_up() const { return has_caught_up_; }
    bool is_starting() const { return settings_.restored && (!has_begun() || (holders_ & start)); }
    std::string_view entry_point() const { return wasm::entry_point(*module_); }
    bool takes_requests() const { return pod_ && (pod_->takes_requests() || request_port() != nullptr); }
    bool takes_events() const { return pod_ && pod_->takes_events(); }
    const wasm::Module &module() const { return *module_; }
    void set_guarded(bool on) { settings_.is_guarded = on; }

    // Why a request would be refused now.
    Refused check() const;
    // Queues it; `call` tells what becomes of it.
    void submit(const CallPtr &call);
    bool deliver(Event event);
    bool has_channel(std::string_view name) const {
        for (uint32_t place = 0; place < channels_.count(); place++) {
            if (channels_.name(place) == name) {
                return true;
            }
        }
        return false;
    }
    // A message has come into a channel that the pod may wait for.
    void stir() {
        if (channels_.count() != 0) {
            stir_.set();
        }
    }
    // Something has changed that an idle pod would notice in its next tick.
    void wake();
    // What k32_pod_serial returns for this pod.
    int32_t serial() const { return check() == Refused::no && running_.empty() ? serial_ : 0; }
    // What it returns for this driver's Device.
    int32_t serial_of_report() const { return report_.serial(); }
    bool watches_reports() const { return watches_reports_; }
    // Gives a watcher a call for the change of a report, unless an event of that topic is waiting.
    void hear_of_report(const std::string &topic, KeptReport::News news);

    // --- freezing ---
    bool is_frozen() const { return frozen_at_.has_value(); }
    bool holds(Holder holder) const { return holders_ & holder; }
    // Returns true if the pod freezes before the timeout; otherwise it keeps running. Requests accepted
    // on a socket, and a response that k32_handle streams, first get that long to finish. A migration then
    // ends them, and a save leaves them open.
    async::Task<bool> freeze(Holder holder, uint64_t timeout_ms, Urgency urgency = Urgency::patient);
    // After `freeze` has failed: whether the cause was an outbound call.
    bool was_held_by_call() const { return was_held_by_call_; }
    // Whether a freeze has ended an outbound call since the last time.
    bool take_ended_call() { return std::exchange(has_ended_call_, false); }
    // The blocker, after `freeze` has failed.
    std::string why_not_frozen(uint64_t timeout_ms) const;
    void hold_back() { hold(fence); }
    bool thaw(Holder holder);
    // The wall clock when a restored pod's state was taken; 0 if that was not set.
    uint64_t saved_at_ms() const { return saved_at_ms_; }
    // Lets a restored pod serve.
    void serve() {
        publisher_->release();
        thaw(start);
    }
    const PublisherPtr &publisher() const { return publisher_; }
    // What keeps the frozen pod from moving.
    std::vector<std::string> blockers() const;
    // The sections FILES, LOG, CONFIG, POD and STATE of this freeze, by type; empty until they are packed.
    std::map<uint16_t, std::vector<wasm::SharedText>> packed;
    // The frozen pod's state. It must be read before the pod goes on.
    wasm::StateSource capture() {
        sealed_ = events();
        return {instance_, *this};
    }
    // Events that came after the snapshots of a move, each given once: they are for the pod where it goes on.
    std::vector<Event> take_late_events();
    wasm::Instance &instance() { return instance_; }

    // --- stopping ---
    // Makes k32_stop the next call, ahead of a freeze. Returns whether the module has that export.
    bool announce_stop();
    // No further call begins, except k32_stop.
    void stop();
    // Ends the call that runs.
    void interrupt();
    // Empty between two calls.
    std::string_view running_call() const { return running_; }
    // How often it gave way to others in the middle of a call.
    uint64_t turns() const { return turns_; }

    // --- a node without memory ---
    // Whether nobody looks at the pod's memory now.
    bool can_lose_memory() const;
    // Takes the memory away at once; the run ends as soon as it has its turn. It allocates nothing.
    void lose_memory();

    uint64_t processor_ns() const { return spent_ns_; }
    uint64_t memory_bytes() { return instance_.memory().size; }
    // What it takes from the pod budget.
    uint64_t charged_bytes();

    // --- wasm::PodServices ---
    void log(std::string_view line) override { log_.write(line); }
    uint64_t time_us() override;
    uint64_t unix_ms() override;
    uint32_t random() override;
    std::optional<std::string_view> env(std::string_view name) override;
    std::string guards() override;
    bool skips_ticks() override;
    void idle_until(uint32_t pod_ms) override;
    int32_t pod_serial(std::string_view name) override;
    std::optional<wasm::JoinedString> argument(uint32_t index) override;
    std::optional<wasm::JoinedString> variable(uint32_t index) override;
    bool has(abi::Grant grant) override { return settings_.grants >> unsigned(grant) & 1; }
    int32_t publish(std::string_view topic, Bytes payload) override;
    int32_t save_state(Bytes value) override;
    int32_t load_state(std::string &value) override;
    wasm::ChannelTable &channels() override { return channels_; }
    wasm::FileTable &files() override { return files_; }
    wasm::PodSockets *sockets() override;
    int32_t open_call(uint32_t id, const wasm::CallStart &start) override;
    int32_t send_to_call(uint32_t id, Bytes data) override;
    int32_t receive_from_call(uint32_t id, MutableBytes into, uint32_t flags) override;
    bool is_call_stalled(uint32_t id) override;
    void close_call(uint32_t id) override;
    uint32_t request_bytes() override { return settings_.request_bytes; }
    std::optional<int32_t> chip_milli_degrees() override;
    bool has_device(abi::Grant grant) override;
    std::optional<int32_t> call_device(const wasm::DeviceCall &call) override;
    bool call_storage(const wasm::DeviceCall &call, std::string_view path, std::string_view target) override;
    void note_nearly_full(const wasm::Mount &mount) override;
    wasm::Trap poll() override;

    // --- wasm::Carried ---
    uint64_t pod_time_ms() const override { return frozen_time_us_ / 1000; }
    uint64_t unix_time_ms() const override { return frozen_at_.value_or(0); }
    uint32_t channels() const override { return channels_.count(); }
    uint32_t channel_handle(uint32_t place) const override { return channels_.handle(place); }
    std::string_view channel_name(uint32_t place) const override { return channels_.name(place); }
    uint32_t events() const override;
    std::string_view event_topic(uint32_t place) const override { return event_at(place)->topic; }
    Bytes event_payload(uint32_t place) const override { return as_bytes(event_at(place)->payload); }
    std::span<const wasm::SharedText> shared_parts(uint16_t type) const override {
        const auto found = packed.find(type);
        return found == packed.end() ? std::span<const wasm::SharedText>() : found->second;
    }
    void set_times(uint64_t pod_ms, uint64_t unix_ms) override;
    void open_channel(uint32_t handle, std::string_view name) override { channels_.reopen(handle, name); }
    void add_event(std::string_view topic, Bytes payload) override {
        events_.push_back({std::string(topic), std::string(as_text(payload))});
        first_events_++;
    }

  private:
    using Progress = wasm::Pod::Progress;
    enum class Next : uint8_t { nothing, request, event, tick, stop };
    enum class StopCall : uint8_t { none, due, made };
    struct Listener final : async::Waiter {
        explicit Listener(Run &of) : run(of) {}
        void wake() override { run.wake(); }
        Run &run;
    };
    struct StallTimer final : async::Loop::Timer {
        explicit StallTimer(Run &of) : run(of) {}
        void wake() override { run.drop_report(); }
        Run &run;
    };

    std::list<Event>::const_iterator event_at(size_t place) const {
        return std::next(events_.begin(), ptrdiff_t(place));
    }
    RequestPort *request_port() const;
    bool owes_response() const;
    bool has_socket_request() const;
    uint64_t calling_since_ms() const;
    bool awaits_call() const;
    bool is_closing() const;
    void end_calls();
    async::Task<void> wait_for_freeze(Holder holder, uint64_t timeout_ms);
    bool end_streams();
    OpenCall *find_call(uint32_t id);
    async::Task<void> carry(OpenCall &call);
    int32_t logged(OpenCall &call, int32_t result);
    bool owes_stop_call() const;
    bool take_news();
    void tick_in(uint32_t ms);
    void listen();
    void follow_inputs();
    void catch_up_inputs();
    void begin_call(Next next);
    void advance_serial();
    async::Task<Progress> request_report();
    void watch_for_stall(StallTimer &timer);
    void settle_report(Next call);
    void drop_report();
    int32_t report_serial(std::string_view device);
    void hold(Holder holder);
    void enter_freeze();
    void leave_freeze();
    bool is_allowed();
    Next pick() const;
    async::Task<void> pause();
    bool is_idle() const;
    async::Task<Progress> finish(Progress progress);
    async::Task<bool> wait_for(const wasm::Wish &wish, wasm::Outcome &outcome, std::string &body);
    async::Task<bool> wait_for_answer(const wasm::Wish &wish, wasm::Outcome &outcome, std::string &body);
    async::Task<bool> wait_for_device(wasm::Outcome &outcome);
    async::Task<void> begin(std::optional<Exit> &exit);
    async::Task<void> serve_one(std::optional<Exit> &exit);
    Exit end(std::optional<Exit> &exit);
    void refuse_waiting(Refused why);
    // `tells_where`: not to clients.
    Exit exit_of(Progress progress, bool tells_where = true) const;
    void add_places(Exit &exit, wasm::Trap trap, std::string_view called) const;
    void release_outputs();
    void log_failed_call(std::string_view url, int32_t error, std::string_view cause);
    uint64_t now_us() const;

    async::Loop &loop_;
    Surroundings &node_;
    const ModulePtr module_;
    Log &log_;
    Settings settings_;
    const PublisherPtr publisher_;
    uint64_t logged_calls_ = 0; // 16-bit checksums of the last four lines of log_failed_call()
    wasm::ChannelTable channels_;
    PackedVariables environment_;
    std::vector<std::string> arguments_;
    wasm::FileTable files_;
    wasm::PodHost host_;
    wasm::Instance instance_;
    std::optional<wasm::Pod> pod_;

    async::Signal begun_;
    async::Signal stir_; // something that the run waits for may be there
    async::Signal rest_; // a freeze holds, or the run has ended
    // Lists, because an empty std::deque holds over 500 bytes.
    std::list<CallPtr> requests_;
    std::list<Event> events_;
    size_t first_events_ = 0; // held ones, which go before everything else
    bool events_turn_ = false;
    bool has_just_ticked_ = false; // neither another call nor a pause has followed the last tick
    bool has_caught_up_ = false;
    bool has_idled_ = false; // it has called k32_idle_until at least once
    bool has_hint_ = false;  // it has done so in the present or last call
    bool are_inputs_settled_ = true;
    bool is_resting_ = false;      // it is idle, and has read each change of its debounced inputs
    bool watches_reports_ = false; // it has passed a Device to k32_pod_serial
    int32_t serial_ = 0;
    KeptReport report_;
    Ticks ticks_;
    Listener on_input_{*this}, on_clock_{*this}, on_claim_{*this};
    uint64_t awaited_since_ms_ = 0; // a freeze or a stop waits for the socket's requests accepted since then
    uint8_t holders_ = 0;
    std::optional<uint64_t> frozen_at_; // the wall clock in ms
    std::optional<size_t> sealed_;      // events that the snapshots of this freeze carry
    size_t passed_on_ = 0;              // events that snapshots or `take_late_events` have given away
    uint64_t frozen_time_us_ = 0;
    uint64_t saved_at_ms_ = 0;
    int64_t clock_offset_us_ = 0; // from the loop's clock to the pod's
    std::string_view running_;
    CallPtr served_;
    async::Task<int32_t> device_call_; // not yet begun
    uint64_t outputs_ = 0;             // the pins that it has set, as bits
    std::unique_ptr<hardware::SignalCalls> signals_;
    std::unique_ptr<SocketTable> sockets_;
    std::list<OpenCall> open_calls_;
    StopCall stop_call_ = StopCall::none;
    bool stopping_ = false;
    bool interrupted_ = false;
    bool is_waiting_ = false; // in a call, for something that does not lie in its memory
    bool is_sleeping_ = false;
    bool is_in_http_call_ = false; // k32_http_call waits for its response
    bool ignores_calls_ = false;   // a forced freeze no longer waits for outbound calls
    bool was_held_by_call_ = false;
    bool has_ended_call_ = false;
    bool has_lost_memory_ = false;
    bool ended_ = false;
    uint64_t slice_began_us_ = 0;
    uint32_t failed_calls_ = 0; // the HTTP calls that have failed during the call that runs
    uint64_t used_us_ = 0;      // of the budget of the call that runs
    uint64_t spent_ns_ = 0;
    uint64_t turns_ = 0;
};

} // namespace kube32::kubelet
