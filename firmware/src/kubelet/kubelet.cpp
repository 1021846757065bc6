// Assembles the node from its parts, and connects its pods to their surroundings.
#include "kube32/kubelet/kubelet.hpp"

#include "../net/work_ticket.hpp"
#include "console_facts.hpp"
#include "departure.hpp"
#include "endpoints.hpp"
#include "fence.hpp"
#include "lease.hpp"
#include "native_code.hpp"
#include "node_reporter.hpp"
#include "pool_demand.hpp"
#include "roster.hpp"
#include "saved_states.hpp"
#include "sockets/pool.hpp"
#include "speed.hpp"
#include "test_end.hpp"

#include "kube32/async/wait_for.hpp"
#include "kube32/base/memory.hpp"
#include "kube32/base/node_log.hpp"
#include "kube32/base/pod_pool.hpp"
#include "kube32/base/shrinking_pool.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/api_mqtt.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/hardware/board.hpp"
#include "kube32/json/text.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/system.hpp"
#include "kube32/storage/flash_files.hpp"

#include <algorithm>
#include <array>

namespace kube32::kubelet {

namespace {

constexpr uint64_t halt_grace_ms = 2000;
constexpr uint32_t event_budget_wait_ms = 4000;

// A Node reports the budget less one container's overhead, which is the largest pod.
uint64_t allocatable_of(uint64_t budget) {
    return budget - std::min<uint64_t>(budget, limits::pod_pool_overhead_bytes);
}

// Opens the pod pool.
Options within_heap(Options options) {
    uint64_t budget = memory::pod_pool_bytes();
    if (budget <
        options.memory_bytes) { // else it is a chip's, which has had it since before its network began
        memory::open_pod_pool(0);
        const uint64_t free = platform::heap_largest_free();
        if (free == 0 && limits::node_memory_virtual != 0) { // this heap has no end
            return options;
        }
        const uint64_t own = limits::node_own_bytes + limits::pod_stack_bytes + limits::pod_pool_slack_bytes;
        budget =
            free == 0 ? options.memory_bytes : std::min(free - std::min(free, own), options.memory_bytes);
        if (options.memory_floor_bytes != 0) {
            // With a large store the pool starts smaller, because unchecked allocations would not shrink it.
            const uint64_t kept = limits::memory_reserve_bytes + limits::cluster_client_heap_bytes;
            const uint64_t all = platform::heap_free_bytes();
            const uint64_t spare = (all - std::min(all, kept)) / 1024 * 1024;
            budget = std::min(budget, std::max(spare, options.memory_floor_bytes));
            // A full store shortens the largest block, but the node's own memory need not lie in that one.
            const uint64_t floor = std::min(options.memory_floor_bytes, options.memory_bytes);
            const bool has_space_for_floor =
                all >= floor + own + limits::memory_reserve_bytes &&
                platform::heap_has_block(size_t(floor + limits::pod_pool_slack_bytes));
            if (budget < floor && has_space_for_floor) {
                budget = floor;
            }
        }
        memory::open_pod_pool(size_t(budget));
    }
    options.memory_floor_bytes = std::min<uint64_t>(options.memory_floor_bytes, memory::pod_pool_bytes());
    memory::let_pod_pool_shrink(size_t(options.memory_floor_bytes));
    options.memory_bytes = allocatable_of(budget);
    return options;
}

} // namespace

class Kubelet::State final : public Lease::Listener, public Surroundings {
  public:
    State(async::Loop &loop, client::Api &api, Options options)
        : ready(loop), options_(within_heap(std::move(options))), loop_(loop), api_(api),
          sockets_(loop, api, options_, registry_, services_),
          modules_(loop, api, options_.folder + "/modules", options_.pipe != nullptr,
                   {options_.folder + std::string(cache_folder),
                    options_.firmware != nullptr ? options_.firmware->state().running.sha256 : "",
                    options_.seal_key}),
          events_(loop, api, options_.name), tokens_(loop, api),
          node_{loop,
                api,
                modules_,
                *this,
                events_,
                tokens_,
                {options_.name, options_.ip, options_.memory_bytes, options_.card},
                options_.folder,
                [this] { return options_.memory_bytes - std::min(options_.memory_bytes, used_bytes()); },
                options_.firmware},
          services_(loop, api, registry_, tokens_, options_.name, options_.listen,
                    options_.folder + "/routes.json"),
          endpoints_(node_, registry_, roster_, services_, options_.proof, options_.update_key),
          lease_(loop, api, options_.name, *this), roster_(node_, registry_),
          fence_(loop, registry_, [this](const PodPtr &pod) { roster_.disown(pod); }),
          departure_(loop, api, registry_, options_.name), has_changed_(loop),
          states_(loop, options_.folder + std::string(state_folder), has_changed_),
          reporter_(node_, options_, registry_, departure_, states_, has_changed_), tasks_(loop),
          publishers_(loop, {[this](std::string space, std::string uid, std::string topic,
                                    std::string payload, std::string local) {
                                 return send_event(std::move(space), std::move(uid), std::move(topic),
                                                   std::move(payload), std::move(local));
                             },
                             [this](const std::string &space, const std::string &topic,
                                    const std::string &payload, std::string_view only, bool is_repeat) {
                                 return deliver_locally(space, topic, payload, only, is_repeat);
                             },
                             [this](std::string_view topic) {
                                 return topic.starts_with(mqtt::contract::pod_prefix) &&
                                        (services_.table().lacks_broker() || !lease_is_fresh());
                             }}) {
        node_.hardware = options_.hardware;
        node_.stack = &stack_;
        node_.roster = &roster_;
        node_.sockets = &sockets_;
        node_.max_pods = options_.pods;
        node_.is_safe_boot = options_.is_safe_boot;
        memory::set_last_resort(end_largest, this, promised_bytes);
        modules_.is_needed = [this](std::string_view digest) {
            const auto has_program = [digest](const PodPtr &pod) {
                return program_digest(*pod->pod()) == digest;
            };
            return std::ranges::any_of(registry_.all(), has_program) ||
                   PodWorker::resumes_with(options_.folder, digest);
        };
        if (options_.firmware != nullptr) {
            options_.firmware->listen([this] { on_firmware_change(); });
        }
    }
    ~State() override {
        memory::set_last_resort(nullptr, nullptr);
        memory::let_pod_pool_shrink(0);
        if (options_.firmware != nullptr) {
            options_.firmware->listen({});
        }
    }

    Error start() {
        Error error = check_interpreter();
        const bool has_compiler = !error && start_native_code();
        if (!has_compiler) {
            update_speed();
        }
        if (!error && !options_.ingress_host.empty()) {
            error = services_.open_ingress(options_.ingress_host, options_.ingress_port);
            if (error && options_.any_ingress_port) {
                error = services_.open_ingress(options_.ingress_host, 0);
            }
            options_.ingress_port = services_.listeners().ingress_port();
        }
        if (!error && options_.pod_port) {
            error = services_.open_pod_port(*options_.pod_port);
        }
        if (!error) {
            services_.resume();
            tasks_.spawn(services_.keep_ports());
        }
        if (!error && options_.memory_floor_bytes != 0) {
            tasks_.spawn(follow_pool());
        }
        if (options_.hardware != nullptr && options_.hardware->test_lease() != nullptr) {
            tasks_.spawn(stop_pods_after_test(node_, registry_));
        }
        return error;
    }
    Roster &roster() { return roster_; }
    void set_address(const std::string &ip) { node_.facts.ip = options_.ip = ip; }
    void set_reset_reason(std::string reason) { node_.reset_reason = std::move(reason); }
    void report_crash(std::string description, std::function<void()> on_written) {
        tasks_.spawn(write_crash(std::move(description), std::move(on_written)));
    }
    Error connect(net::Tls *tls) {
        if constexpr (wasm::native::is_available) { // the Node registers with its speed
            native_code::probe_now();
            update_speed();
        }
        server_.emplace(loop_, endpoints_, tls);
        Error error;
        if (options_.pipe != nullptr) {
            server_->open(*options_.pipe);
        } else {
            error = server_->open(options_.listen, options_.port);
            options_.port = server_->port();
        }
        if (!error && options_.is_safe_boot) {
            roster_.begin();
        } else if (!error) {
            tasks_.spawn(lease_.keep());
            tasks_.spawn(lease_.watch());
            tasks_.spawn(reporter_.keep(*server_));
            roster_.begin();
            tasks_.spawn(become_ready());
            tasks_.spawn(collect_states());
        }
        return error;
    }
    uint16_t port() const { return server_ ? options_.port : 0; }
    uint16_t ingress_port() const { return options_.ingress_port; }
    uint16_t pod_port() const { return services_.listeners().pod_port(); }
    uint64_t renewed_ms() const { return lease_.renewed_ms(); }
    std::string_view lease_problem() const { return lease_.problem(); }
    std::string_view registration_problem() const { return reporter_.refusal(); }
    Facts facts(std::string_view command) {
        return console_facts(command, options_, registry_, services_, loop_.now_ms() - began_ms_);
    }
    void describe(hardware::NodeStatus &status) const { describe_node(node_, registry_, status); }

    async::Task<void> leave() {
        node_.is_leaving = true;
        return departure_.run();
    }
    async::Task<std::string> keep() { return roster_.keep(); }
    async::Task<void> hand_in();
    async::Task<void> stop() {
        for (const PodPtr &pod : registry_.all()) {
            pod->stop(halt_grace_ms);
        }
        for (const PodPtr &pod : registry_.all()) {
            co_await pod->stopped().wait();
        }
        co_await async::within(loop_, halt_grace_ms, events_.written());
        services_.close();
        if (server_) {
            server_->close();
        }
        for (const PodPtr &pod : registry_.all()) {
            pod->mark_resumable();
        }
    }

    async::Signal ready;

    // --- Surroundings ---
    PublisherPtr publisher(const std::string &space, const std::string &uid) override {
        return publishers_.of(space, uid);
    }
    int32_t subscribers(std::string_view space, std::string_view topic) override;
    async::Task<int32_t> ask_service(std::string space, std::string pod, wasm::ServiceCall call,
                                     proxy::Transfer &transfer, uint32_t wait_ms,
                                     std::string &cause) override;
    proxy::ServiceLinks service_variables(std::string_view space) override {
        return services_.table().environment(space);
    }
    bool lease_is_fresh() override { return lease_.is_fresh(); }
    wasm::ChannelHub &channels() override { return channels_; }
    int32_t pod_serial(const std::string &space, const std::string &name) override {
        const PodPtr pod = registry_.find(space, name);
        return pod != nullptr && pod->run() != nullptr ? pod->run()->serial() : 0;
    }
    int32_t report_serial(const client::Object &watcher, std::string_view device) override {
        return registry_.report_serial(watcher, device);
    }
    void announce_report(const client::Object &driver, KeptReport::News news) override {
        registry_.announce_report(driver, news);
    }
    SavedStates *saved_states() override { return &states_; }
    std::string unsavable() { return endpoints_.unsavable(); }

  private:
    // --- Lease::Listener ---
    void stale(bool is_overdue) override { fence_.close(is_overdue); }
    void renewed() override { fence_.open(); }
    void recovered() override { roster_.renew(); }

    // Nothing else is left when memory is short: the container that has most of it loses it.
    static bool end_largest(void *state) {
        Run *run = static_cast<State *>(state)->registry_.largest();
        if (run != nullptr) {
            run->lose_memory();
        }
        return run != nullptr;
    }

    static uint64_t promised_bytes(void *state) {
        return static_cast<State *>(state)->roster_.promised_bytes(Container::Precedence::has_hardware);
    }

    async::Task<void> send_event(std::string space, std::string uid, std::string topic, std::string payload,
                                 std::string local);
    std::string deliver_locally(const std::string &space, const std::string &topic,
                                const std::string &payload, std::string_view only, bool is_repeat);
    async::Task<void> collect_states();
    void on_firmware_change();
    bool start_native_code();
    void update_speed();
    async::Task<void> become_ready();
    async::Task<void> follow_pool();
    async::Task<void> write_crash(std::string description, std::function<void()> on_written);

    uint64_t used_bytes() const;

    Options options_;
    [[no_unique_address]] native_code::Scope native_code_; // it outlasts the pods
    wasm::Stack stack_{size_t(limits::pod_stack_bytes)};
    async::Loop &loop_;
    client::Api &api_;
    SocketPool sockets_; // it outlasts the pods
    Modules modules_;
    wasm::ChannelHub channels_;
    Registry registry_;
    Events events_;
    AccountTokens tokens_;
    Node node_;
    Services services_;
    Endpoints endpoints_;
    std::optional<net::Server> server_;
    Lease lease_;
    Roster roster_;
    Fence fence_;
    Departure departure_;
    const uint64_t began_ms_ = loop_.now_ms();
    bool has_warned_of_plaintext_ = false;
    double bytecode_mops_ = 0;  // 0 until it is needed
    async::Signal has_changed_; // what the Node says
    SavedStates states_;
    NodeReporter reporter_;
    async::Tasks tasks_;
    Publishers publishers_;
};

// --- what pods send

int32_t Kubelet::State::subscribers(std::string_view space, std::string_view topic) {
    int32_t here = 0;
    for (const PodPtr &pod : registry_.all()) {
        here += pod->space() == space && pod->is_subscribed(topic) && pod->takes_events();
    }
    return here;
}

std::string Kubelet::State::deliver_locally(const std::string &space, const std::string &topic,
                                            const std::string &payload, std::string_view only,
                                            bool is_repeat) {
    if (topic.starts_with(mqtt::contract::pod_prefix)) {
        return {};
    }
    registry_.feed(channels_, space, topic, payload);
    services_.viewers().send(space, topic, payload);
    std::string served(",");
    for (const PodPtr &pod : registry_.all()) {
        pod->stir();
        if (pod->space() == space && !pod->is_away && pod->is_subscribed(topic) &&
            (only == all_pods || contains(only, "," + pod->name() + ","))) {
            pod->deliver({topic, payload, is_repeat});
            served.append(pod->name()).append(",");
        }
    }
    return served.size() <= limits::pod_publish_names_bytes ? served : std::string(all_pods);
}

// A node that may have been declared lost sends nothing.
async::Task<void> Kubelet::State::send_event(std::string space, std::string uid, std::string topic,
                                             std::string payload, std::string local) {
    co_await net::WorkTicket::until_affordable(loop_, net::WorkTicket::request_bytes, event_budget_wait_ms);
    bool is_sent = false;
    if (lease_is_fresh()) {
        std::string path = client::path_of("kube32.io/v1", space, "topics", topic);
        if (topic.starts_with(mqtt::contract::pod_prefix)) { // the control plane checks the pod's grant
            path += "?publisher=" + net::escaped(uid);
        } else if (!local.empty()) {
            path += "?local=" + local;
        }
        const client::Answer answer = co_await api_.tell("POST", std::move(path), "application/octet-stream",
                                                         std::move(payload), client::Api::Lane::own);
        is_sent = answer.ok();
    }
    if (!is_sent) {
        note_lost_event(topic);
    }
}

async::Task<int32_t> Kubelet::State::ask_service(std::string space, std::string pod, wasm::ServiceCall call,
                                                 proxy::Transfer &transfer, uint32_t wait_ms,
                                                 std::string &cause) {
    const PodPtr asks = registry_.find(space, pod);
    if (asks == nullptr) {
        co_return abi::K32_ERR_HOSTUNREACH;
    }
    if (!options_.proof.empty() && call.url.starts_with("https:") &&
        !std::exchange(has_warned_of_plaintext_, true)) {
        events_.tell_of_node(events::PlaintextEgress);
    }
    services_.outside_calls().has_tls = options_.proof.empty();
    const int32_t status = co_await services_.ask(asks, call, transfer, wait_ms, cause);
    co_return status;
}

// --- the node

uint64_t Kubelet::State::used_bytes() const {
    uint64_t sum = 0;
    for (const PodPtr &pod : registry_.all()) {
        sum += pod->memory_bytes();
    }
    return sum;
}

void Kubelet::State::on_firmware_change() {
    if constexpr (wasm::native::is_available) {
        if (!options_.firmware->state().is_on_trial) {
            native_code::end_trial();
        }
    }
    has_changed_.set();
}

// False if this boot never compiles.
bool Kubelet::State::start_native_code() {
    if constexpr (wasm::native::is_available) {
        if (options_.firmware == nullptr || options_.is_safe_boot) {
            return false;
        }
        const auto on_change = [this] {
            update_speed();
            has_changed_.set();
            for (const PodPtr &pod : registry_.all()) {
                pod->report_engine();
            }
        };
        const auto on_failed_probe = [this] {
            report_crash("native code failed its probe, so pods run as bytecode", [] {});
        };
        const FirmwareState &firmware = options_.firmware->state();
        return native_code::start(loop_,
                                  {options_.folder + std::string(cache_folder), firmware.running.sha256,
                                   firmware.is_on_trial, on_change, on_failed_probe});
    }
    return false;
}

// The Node shows the speed of the engine that a new pod would get.
void Kubelet::State::update_speed() {
    double mops = 0;
    if constexpr (wasm::native::is_available) {
        mops = native_code::mops();
    }
    if (mops == 0 && bytecode_mops_ == 0) {
        bytecode_mops_ = measured_mops();
    }
    mops = mops > 0 ? mops : bytecode_mops_;
    if (mops > 0) { // measuring needs memory
        reporter_.set_speed(mops);
    }
}

async::Task<void> Kubelet::State::write_crash(std::string description, std::function<void()> on_written) {
    constexpr uint32_t crash_retry_ms = 30000;
    if (!options_.is_safe_boot) {
        co_await ready.wait();
    }
    while (true) {
        co_await events_.written(); // a full queue would drop it
        events_.tell_of_node(events::FirmwareCrashed, description);
        const bool is_written = co_await events_.confirm_last();
        if (is_written) {
            on_written();
            co_return;
        }
        co_await loop_.sleep(crash_retry_ms);
    }
}

async::Task<void> Kubelet::State::collect_states() {
    co_await ready.wait();
    while (true) {
        roster_.has_left.clear();
        if (lease_is_fresh()) {
            co_await states_.collect(api_, registry_);
        }
        co_await async::wait_for(loop_, roster_.has_left, limits::state_collect_ms);
    }
}

// Tells a shrinking pool what the pods need, and reports its size.
async::Task<void> Kubelet::State::follow_pool() {
    constexpr uint32_t pool_poll_ms = 500;
    while (true) {
        report_pool_demand(registry_, roster_, loop_.now_ms());
        const uint64_t allocatable = allocatable_of(memory::pod_pool_bytes());
        if (std::exchange(options_.memory_bytes, allocatable) != allocatable) {
            node_.facts.memory_bytes = allocatable;
            has_changed_.set();
        }
        co_await loop_.sleep(loop_.until_beat(pool_poll_ms));
    }
}

async::Task<void> Kubelet::State::become_ready() {
    co_await roster_.known.wait();
    co_await reporter_.registered.wait();
    co_await lease_.first.wait();
    ready.set();
}

async::Task<void> Kubelet::State::hand_in() {
    bool is_reachable = true;
    for (const PodPtr &pod : registry_.all()) {
        if (!pod->goes_on_elsewhere()) {
            continue;
        }
        if (is_reachable) {
            is_reachable = co_await pod->hand_in();
        }
        if (!pod->handed_in().is_set()) {
            node_log::print(words(text::statuses::no_last_checkpoint, pod->space() + "/" + pod->name()));
        }
    }
}

Kubelet::Kubelet(async::Loop &loop, client::Api &api, Options options)
    : state_(std::make_unique<State>(loop, api, std::move(options))) {}

Kubelet::~Kubelet() = default;

Error Kubelet::start() {
    return state_->start();
}

void Kubelet::resume() {
    state_->roster().resume();
}

void Kubelet::start_early(std::vector<EarlyPod> pods) {
    state_->roster().start_early(std::move(pods));
}

bool Kubelet::is_starting_early() const {
    return state_->roster().is_starting_early();
}

void Kubelet::set_address(const std::string &ip) {
    state_->set_address(ip);
}

bool Kubelet::has_resumable_pods(const std::string &folder, std::string_view node) {
    return !PodWorker::resumable_in(folder, node).empty();
}

Error Kubelet::connect(net::Tls *server) {
    return state_->connect(server);
}

void Kubelet::set_reset_reason(std::string reason) {
    state_->set_reset_reason(std::move(reason));
}

void Kubelet::report_crash(std::string description, std::function<void()> on_written) {
    state_->report_crash(std::move(description), std::move(on_written));
}

async::Signal &Kubelet::ready() {
    return state_->ready;
}

std::string Kubelet::unsavable() const {
    return state_->unsavable();
}

bool Kubelet::is_ready() const {
    return state_->ready.is_set();
}

uint16_t Kubelet::port() const {
    return state_->port();
}

uint16_t Kubelet::ingress_port() const {
    return state_->ingress_port();
}

uint16_t Kubelet::pod_port() const {
    return state_->pod_port();
}

uint64_t Kubelet::renewed_ms() const {
    return state_->renewed_ms();
}

std::string_view Kubelet::lease_problem() const {
    return state_->lease_problem();
}

std::string_view Kubelet::registration_problem() const {
    return state_->registration_problem();
}

Facts Kubelet::facts(std::string_view command) const {
    return state_->facts(command);
}

void Kubelet::describe(hardware::NodeStatus &status) const {
    state_->describe(status);
}

async::Task<void> Kubelet::leave() {
    return state_->leave();
}

async::Task<std::string> Kubelet::keep() {
    return state_->keep();
}

async::Task<void> Kubelet::hand_in() {
    return state_->hand_in();
}

async::Task<void> Kubelet::stop() {
    return state_->stop();
}

} // namespace kube32::kubelet
