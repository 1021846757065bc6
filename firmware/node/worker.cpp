// From the join to the last pod.
#include "worker.hpp"

#include "heap_recovery.hpp"
#include "join.hpp"
#include "last_crash.hpp"
#include "role.hpp"
#include "settings.hpp"

#include "kube32/async/signal.hpp"
#include "kube32/async/tasks.hpp"
#include "kube32/async/wait_for.hpp"
#include "kube32/base/words.hpp"
#include "kube32/generated/board.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_backup.hpp"
#include "kube32/generated/messages_roles.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/hardware/board.hpp"
#include "kube32/net/mdns.hpp"
#include "kube32/net/serial_link.hpp"
#include "kube32/platform/steady_cluster.hpp"
#include "kube32/platform/system.hpp"

#include <algorithm>

namespace kube32::node {

namespace {

constexpr uint32_t worker_look_ms = 50;
constexpr uint32_t link_report_ms = 1000; // as often as the supervisor looks
constexpr uint32_t settings_look_ms = 500;
constexpr uint32_t address_look_ms = 100;
constexpr uint32_t first_retry_s = 1;
constexpr uint32_t last_retry_s = 30;
// Most requests end sooner than this, and a chip needs longer for a handshake.
constexpr uint32_t reuse_wait_ms = 250;

bool is_over(const Machine &machine, const Commands &commands) {
    return machine.stops() > 0 || commands.is_restart_wanted();
}

std::string safe_boot_state() {
    return words(text::board::safe, unsigned(limits::board_crashes));
}

// No answer came: it may come later.
bool is_away(const Error &error) {
    return error.kind() == ErrorKind::io || error.kind() == ErrorKind::cut;
}

uint32_t link_sessions() {
    const net::SerialLink *link = net::SerialLink::current();
    return link != nullptr ? link->sessions() : 0;
}

// Ends early when a computer connects to the USB link.
async::Task<void> pause(async::Loop &loop, uint64_t ms, const Machine &machine, const Commands &commands) {
    const uint64_t until = loop.now_ms() + ms;
    const uint32_t sessions = link_sessions();
    while (loop.now_ms() < until && !is_over(machine, commands) && link_sessions() == sessions) {
        co_await loop.sleep(worker_look_ms);
    }
}

// The node's pods go on elsewhere, if the control plane answers in time. Whoever asks a second time does not
// want to wait for that.
async::Task<void> leave(async::Loop &loop, kubelet::Kubelet &kubelet, const Machine &machine) {
    async::Tasks tasks(loop);
    async::Signal has_left(loop);
    const auto leave = [](kubelet::Kubelet &leaving, async::Signal &left) -> async::Task<void> {
        co_await leaving.leave();
        left.set();
    };
    tasks.spawn(leave(kubelet, has_left));
    const uint64_t until_ms = loop.now_ms() + limits::node_leave_ms;
    while (!has_left.is_set() && machine.stops() < 2 && loop.now_ms() < until_ms) {
        co_await loop.sleep(worker_look_ms);
    }
}

kubelet::Options kubelet_options(const Options &options, std::string proof) {
    kubelet::Options made;
    made.name = options.name;
    made.ip = options.node_ip;
    made.listen = options.listen;
    made.port = options.port;
    made.proof = std::move(proof);
    made.ingress_host = options.ingress_host;
    made.ingress_port = options.ingress_port;
    made.any_ingress_port = options.any_ingress_port;
    made.pod_port = options.pod_port;
    made.folder = options.data_dir;
    made.memory_bytes = options.memory_bytes;
    made.memory_floor_bytes = options.memory_floor_bytes;
    made.cluster_pods = options.cluster_pods;
    made.pods = options.pods;
    made.pipe = options.kubelet_pipe;
    made.api_ports = options.api_ports;
    made.labels = options.labels;
    made.operating_system = options.operating_system;
    made.architecture = options.architecture;
    made.firmware = options.firmware;
    made.hardware = options.hardware;
    made.card = options.card;
    made.update_key = options.update_key;
    made.seal_key = options.seal_key;
    made.is_safe_boot = options.is_safe_boot;
    return made;
}

// Shows in STATUS what keeps a node that has joined from becoming Ready, such as a full store.
void note_obstacle(const Options &options, const kubelet::Kubelet &kubelet, Commands &commands) {
    if (const std::string_view refusal = kubelet.registration_problem(); !refusal.empty()) {
        commands.note_state(words(text::backup::register_failed, options.name, refusal));
    } else if (const std::string_view failure = kubelet.lease_problem(); !failure.empty()) {
        commands.note_state(words(text::backup::lease_failed, options.name, failure));
    }
}

async::Task<void> wait_until_over(async::Loop &loop, const kubelet::Kubelet &kubelet, Machine &machine,
                                  const Commands &commands) {
    struct Stop final : async::Waiter {
        explicit Stop(async::Loop &events) : is_wanted(events) {}
        void wake() override { is_wanted.set(); }
        async::Signal is_wanted;
    } stop(loop);
    loop.listen(interrupts::stop, stop);
    while (!is_over(machine, commands)) {
        machine.heard(kubelet.renewed_ms());
        co_await async::wait_for(loop, stop.is_wanted, loop.until_beat(platform::stretched(link_report_ms)));
        stop.is_wanted.clear();
        loop.listen(interrupts::stop, stop);
    }
}

// Not part of `run`, whose frame would keep the copy for good.
void announce_ready(const Options &options, const kubelet::Kubelet &kubelet, Machine &machine) {
    Options now = options;
    now.pod_port = options.pod_port ? std::optional(kubelet.pod_port()) : std::nullopt;
    now.ingress_port = kubelet.ingress_port();
    machine.is_ready(now, kubelet.port());
}

async::Task<void> run(async::Loop &loop, const Options &options, kubelet::Kubelet &kubelet, Machine &machine,
                      Commands &commands) {
    for (auto &[name, value] : machine.facts("STATUS")) {
        if (name == "reset") {
            kubelet.set_reset_reason(std::move(value));
        }
    }
    report_crash(machine, kubelet);
    if (options.is_safe_boot) { // it never becomes Ready
        commands.note_state(safe_boot_state());
    }
    while (!kubelet.ready().is_set() && !is_over(machine, commands)) {
        if (!options.is_safe_boot) {
            note_obstacle(options, kubelet, commands);
        }
        machine.heard(kubelet.renewed_ms());
        co_await loop.sleep(worker_look_ms);
    }
    if (!is_over(machine, commands)) {
        commands.note_state(std::string(text::board::ready.text), names::console_ready);
        node_log::add(text::board::ready.text);
        announce_ready(options, kubelet, machine);
    }
    co_await wait_until_over(loop, kubelet, machine, commands);
    // Pods stay on a node that restarts at once, and on one whose control plane stops with it.
    if ((machine.stops() > 0 && options.kubelet_pipe == nullptr) || commands.is_departure_wanted()) {
        co_await leave(loop, kubelet, machine);
    }
    if (options.before_stop) {
        co_await options.before_stop();
    }
}

async::Task<void> shut_down(const Options &options, kubelet::Kubelet &kubelet, Machine &machine) {
    if (options.keeps_pods) {
        const std::string lost = co_await kubelet.keep();
        for (size_t begin = 0, end; (end = lost.find('\n', begin)) != std::string::npos; begin = end + 1) {
            machine.report(std::string_view(lost).substr(begin, end - begin));
        }
    }
    if (options.kubelet_pipe == nullptr) { // else the snapshot pool is about to be lost
        co_await kubelet.hand_in();
    }
    co_await kubelet.stop();
}

// The credentials for a start before the join, if the node has pods that may run then.
std::optional<Credentials> offline_credentials(const Options &options) {
    if (options.is_safe_boot || !kubelet::Kubelet::has_resumable_pods(options.data_dir, options.name)) {
        return std::nullopt;
    }
    return options.kubelet_pipe != nullptr ? Credentials() : stored_credentials(options);
}

// The kubelet and what must outlive it. It can start before the join, with stored credentials.
class Agent {
  public:
    kubelet::Kubelet *running() { return kubelet_.get(); }

    Error start(async::Loop &loop, const Options &options, const Credentials &credentials) {
        if (Error error = options.is_plain ? Error() : uplink_.trust(credentials.ca)) {
            return error;
        }
        net::Place place = options.place;
        place.tls = uplink_.tls.get();
        if (place.tls != nullptr && limits::tls_full_records == 0) {
            place.most_idle = limits::tls_idle_connections;
            place.spare_needs_bytes = limits::memory_reserve_bytes;
            place.reuse_wait_ms = reuse_wait_ms;
        }
        place.connect_ms = limits::kubelet_connect_ms; // other requests wait for its slot
        api_.emplace(loop, place, credentials.token, names::agent_kubelet);
        kubelet_ =
            std::make_unique<kubelet::Kubelet>(loop, *api_, kubelet_options(options, credentials.proof));
        return kubelet_->start();
    }

    // Starts the pods that may run without the control plane, if there are any and they have not started.
    void resume(async::Loop &loop, const Options &options, Machine &machine, Commands &commands) {
        const auto credentials = has_resumed_ ? std::nullopt : offline_credentials(options);
        if (credentials && start_offline(loop, options, *credentials, machine, commands)) {
            has_resumed_ = true;
            kubelet_->resume();
            machine.report(words(text::statuses::resumed_offline, options.name));
        }
    }

    // Starts a control plane's own Devices and rules.
    void start_early(async::Loop &loop, const Options &options, Machine &machine, Commands &commands) {
        if (options.early_pods == nullptr) {
            return;
        }
        std::vector<kubelet::EarlyPod> pods = std::move(*options.early_pods);
        if (start_offline(loop, options, Credentials(), machine, commands)) {
            kubelet_->start_early(std::move(pods));
            machine.report("starting Devices and rules without waiting for the network");
        }
    }

    async::Task<Error> try_join(async::Loop &loop, Options &options, Machine &machine, Credentials &into) {
        if (options.kubelet_pipe != nullptr) {
            Error error = co_await options.open_cluster(options);
            into.token = options.secret;
            co_return error;
        }
        Error error = co_await join(loop, options, machine, uplink_, into);
        if (error) {
            uplink_.join_api.reset();
        }
        co_return error;
    }

    Error connect(const Options &options, const Credentials &credentials) {
        kubelet_->set_address(options.node_ip);
        if (uplink_.tls != nullptr) {
            auto made = net::Tls::for_server(credentials.ca, credentials.serving);
            if (!made) {
                return made.take_error();
            }
            server_ = std::move(*made);
        }
        api_->use_token(credentials.token);
        if (uplink_.join_api) {
            api_->take_connections(*uplink_.join_api);
            uplink_.join_api.reset();
        }
        return kubelet_->connect(server_.get());
    }

  private:
    // Whether the kubelet runs afterwards.
    bool start_offline(async::Loop &loop, const Options &options, const Credentials &credentials,
                       Machine &machine, Commands &commands) {
        if (kubelet_ != nullptr) {
            return true;
        }
        if (const Error error = start(loop, options, credentials)) { // the join starts it again
            machine.report(error.text());
            kubelet_.reset();
            return false;
        }
        commands.ask(kubelet_.get());
        return true;
    }

    bool has_resumed_ = false;
    Uplink uplink_;
    std::unique_ptr<net::Tls> server_;
    std::optional<client::Api> api_;
    std::unique_ptr<kubelet::Kubelet> kubelet_;
};

async::Task<void> resume_later(async::Loop &loop, const Options &options, Machine &machine,
                               Commands &commands, Agent &agent) {
    co_await loop.sleep(uint32_t(limits::node_offline_start_ms));
    agent.resume(loop, options, machine, commands);
}

// After a power cut, a control plane board takes seconds longer than its workers. The join would spend that
// time on its name, so the pods start as soon as one round of mDNS queries has no answer.
async::Task<void> resume_if_unresolved(async::Loop &loop, const Options &options, Machine &machine,
                                       Commands &commands, Agent &agent) {
    if (!options.place.host.ends_with(".local") || !offline_credentials(options)) {
        co_return;
    }
    const auto address = co_await net::mdns::look_up(loop, options.place.host);
    if (!address) {
        agent.resume(loop, options, machine, commands);
    }
}

// The API server's first writes erase many sectors of the journal, and each erase stops both cores.
async::Task<void> wait_for_early_drivers(async::Loop &loop, const kubelet::Kubelet &kubelet,
                                         uint64_t until_ms, const Machine &machine,
                                         const Commands &commands) {
    while (kubelet.is_starting_early() && loop.now_ms() < until_ms && !is_over(machine, commands)) {
        co_await loop.sleep(worker_look_ms);
    }
}

// Sets `options.node_ip`. A worker waits here for its network only if it has pods that need none.
async::Task<Error> find_address(async::Loop &loop, Options &options, Machine &machine, Commands &commands,
                                Agent &agent) {
    const bool is_own_node = options.kubelet_pipe != nullptr;
    if (!is_own_node && !options.node_ip.empty()) {
        co_return Error();
    }
    std::string address = machine.address(options.place);
    const bool waits = address.empty() && (is_own_node || offline_credentials(options));
    for (std::string told; address.empty(); address = machine.address(options.place)) {
        const Network *network = machine.network();
        const std::string problem = network != nullptr ? network->problem() : words(text::board::no_network);
        if (!waits || is_over(machine, commands)) {
            co_return Error(ErrorKind::io, problem);
        }
        if (told != problem) {
            told = problem;
            commands.note_state(options.is_safe_boot ? safe_boot_state() : problem);
            machine.report(problem);
            if (network == nullptr || network->has_failed()) {
                agent.resume(loop, options, machine, commands);
            }
        }
        co_await loop.sleep(address_look_ms);
    }
    options.node_ip = options.node_ip.empty() ? address : options.node_ip;
    co_return Error();
}

// Joins and connects the agent; meanwhile pods that need no control plane run. No error either if the node is
// asked to stop first.
async::Task<Error> enter_cluster(async::Loop &loop, Options &options, Machine &machine, Commands &commands,
                                 Agent &agent) {
    async::Tasks timer(loop);
    timer.spawn(resume_later(loop, options, machine, commands, agent));
    const uint64_t offline_at_ms = loop.now_ms() + limits::node_offline_start_ms;
    if constexpr (board::has_control_plane) {
        agent.start_early(loop, options, machine, commands);
    }
    Error error = co_await find_address(loop, options, machine, commands, agent);
    if (error) {
        co_return is_over(machine, commands) ? Error() : std::move(error);
    }
    const bool is_own_node = options.kubelet_pipe != nullptr;
    if (is_own_node) {
        timer.close(); // its pods start with the API server
        commands.note_state(words(text::roles::starting));
        if (board::has_control_plane && agent.running() != nullptr) {
            co_await wait_for_early_drivers(loop, *agent.running(), offline_at_ms, machine, commands);
        }
    } else if (!commands.is_wrong_cluster()) { // programs poll for that reason until a retry has ended
        commands.note_state(words(text::board::joins, options.server));
    }
    if (!is_own_node) {
        co_await resume_if_unresolved(loop, options, machine, commands, agent);
    }
    Credentials credentials;
    error = co_await agent.try_join(loop, options, machine, credentials);
    if (!error) {
        commands.note_state(words(text::board::joins, options.server));
    }
    timer.close();
    if (is_away(error) && !is_own_node) {
        agent.resume(loop, options, machine, commands);
    }
    const bool has_resumed = agent.running() != nullptr;
    std::string told;
    for (uint32_t retry_s = first_retry_s; (options.is_patient || has_resumed) && is_away(error);
         retry_s = std::min(2 * retry_s, last_retry_s)) {
        const std::string state = words(text::board::again, error.text(), retry_s);
        commands.note_state(state);
        if (told != error.text()) {
            told = error.text();
            machine.report(state);
        }
        co_await pause(loop, retry_s * 1000, machine, commands);
        if (is_over(machine, commands)) {
            co_return Error();
        }
        error = co_await agent.try_join(loop, options, machine, credentials);
    }
    if (!error && !has_resumed) {
        error = agent.start(loop, options, credentials);
    }
    co_return error ? std::move(error) : agent.connect(options, credentials);
}

} // namespace

async::Task<void> recover_outputs(const Options &options) {
    if (options.hardware != nullptr) {
        options.hardware->recover_outputs(options.data_dir + "/outputs");
        co_await options.hardware->wait_for_scan(); // the recovery holds the same lock as a scan
    }
}

async::Task<Error> work(async::Loop &loop, Options &&options, Machine &machine, Commands &commands) {
    commands.note_name(options.name);
    machine.heard(0);
    co_await recover_outputs(options);
    Agent agent;
    Error error = co_await enter_cluster(loop, options, machine, commands, agent);
    if (kubelet::Kubelet *kubelet = agent.running()) {
        commands.ask(kubelet);
        if (!error && kubelet->port() != 0) { // it is connected
            co_await run(loop, options, *kubelet, machine, commands);
        }
        co_await shut_down(options, *kubelet, machine);
        commands.ask(nullptr);
    }
    co_return error;
}

async::Task<void> work_by_settings(async::Loop &loop, Options &&options, Machine &machine,
                                   Commands &commands) {
    const bool has_small_heap = limits::tls_full_records == 0;
    HeapRecovery recovery(machine, commands, has_small_heap ? &memory::node_shortage : nullptr,
                          loop.now_ms());
    async::Tasks recovering(loop);
    recovering.spawn(recovery.run(loop));
    uint32_t retry_s = first_retry_s;
    std::string told;
    while (!is_over(machine, commands)) {
        Options now = options;
        Error error = read_settings(machine, now);
        now.place.shortage = &recovery.connection_shortage();
        const bool is_set = !error;
        commands.note_name(now.name);
        if (is_set) {
            error = co_await work(loop, std::move(now), machine, commands);
        }
        if (!error) {
            continue;
        }
        // Waiting for settings or for the network puts no load on the control plane.
        const Network *network = machine.network();
        const bool backs_off = is_set && (network == nullptr || network->state() == Network::State::up);
        const std::string state =
            backs_off ? words(text::board::again, error.text(), retry_s) : std::string(error.text());
        commands.note_state(state, wants_control_plane(machine)          ? names::console_wrong_role
                                   : error.kind() == ErrorKind::conflict ? names::console_wrong_cluster
                                                                         : names::console_waiting);
        if (told != error.text()) { // once is enough for whoever reads along
            told = error.text();
            machine.report(state);
        }
        co_await pause(loop, backs_off ? retry_s * 1000 : settings_look_ms, machine, commands);
        retry_s = backs_off ? std::min(2 * retry_s, last_retry_s) : first_retry_s;
    }
}

async::Task<void> work_supervised(async::Loop &loop, Options options, Machine &machine, Commands &commands,
                                  Supervisor &supervisor) {
    commands.note_state(words(text::board::no_network));
    if (supervisor.is_safe_boot()) {
        commands.note_state(safe_boot_state());
        machine.report(safe_boot_state());
    }
    co_await recover_outputs(options);
    supervisor.release_network();
    while (!supervisor.has_started_network() && !is_over(machine, commands)) {
        co_await loop.sleep(worker_look_ms);
    }
    co_await work_by_settings(loop, std::move(options), machine, commands);
}

} // namespace kube32::node
