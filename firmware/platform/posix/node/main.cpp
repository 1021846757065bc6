// k32node: the firmware of the boards as a node of a cluster, in a process.
#include "../board.hpp"
#include "chip_model.hpp"
#include "command_line.hpp"
#include "console.hpp"
#include "control_plane_process.hpp"
#include "hardware.hpp"
#include "program_slots.hpp"
#include "test_clock.hpp"
#include "worker_flash.hpp"

#include "node/control_plane_boot.hpp"
#include "node/settings.hpp"
#include "node/updates.hpp"
#include "node/usb_link.hpp"
#include "node/worker.hpp"

#include "kube32/async/tasks.hpp"
#include "kube32/base/memory.hpp"
#include "kube32/base/pod_pool.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/board.hpp"
#include "kube32/generated/board_heap.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/json/text.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/profile.hpp"
#include "kube32/platform/steady_cluster.hpp"
#include "kube32/platform/system.hpp"
#include "kube32/platform/virtual_time.hpp"

#include <arpa/inet.h>
#include <csignal>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <cstdlib>
#include <optional>

namespace {

using namespace kube32;

constexpr uint32_t supervisor_ms = 100; // of the chip model; a chip takes a second

volatile std::sig_atomic_t signals = 0;

// Only Ctrl-C counts twice, because a supervisor may send SIGTERM to a process and to its group.
void on_signal(int number) {
    if (signals == 0 || number == SIGINT) {
        signals = signals + 1;
        interrupts::raise(interrupts::stop); // the signal also ends the loop's wait
    }
}

// For tests: SIGUSR1 starts the count to the flash operation at which KUBE32_POWER_CUT cuts the power.
void prepare_power_cut() {
    if (const char *told = std::getenv("KUBE32_POWER_CUT")) {
        static const int operation = std::atoi(told);
        std::signal(SIGUSR1, [](int) { node::FileFlash::cut_power_at(operation); });
    }
}

int fail(std::string_view text, int code = 1) {
    platform::print_error("k32node: " + escape_controls(text) + "\n");
    return code;
}

// The address by which this computer reaches the control plane.
std::string own_address(const net::Place &place) {
    std::array<char, INET_ADDRSTRLEN> text{"127.0.0.1"};
    const int probe = socket(AF_INET, SOCK_DGRAM, 0);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(place.port);
    socklen_t size = sizeof address;
    auto *any = reinterpret_cast<sockaddr *>(&address);
    if (inet_pton(AF_INET, place.host.c_str(), &address.sin_addr) == 1 && ::connect(probe, any, size) == 0 &&
        getsockname(probe, any, &size) == 0) {
        inet_ntop(AF_INET, &address.sin_addr, text.data(), text.size());
    }
    close(probe);
    return text.data();
}

// Settings are files in the data folder.
class Process final : public node::Machine {
  public:
    Process(const node::CommandLine &line, const node::Loader &loader, node::ChipModel *model)
        : control_plane(line), chip(model), line_(line), loader_(loader) {}

    node::ControlPlaneProcess control_plane;
    node::WorkerFlash worker_flash;
    node::ChipModel *const chip; // null except in tests

    std::string setting(std::string_view name) const override {
        const std::string file = file_of(name);
        const auto content = platform::exists(file) ? platform::read_file(file) : std::vector<uint8_t>();
        return content ? std::string(as_text(*content)) : std::string();
    }
    Error set(std::string_view name, std::string_view value) override {
        if (!value.empty()) {
            return platform::keep_file(file_of(name), as_bytes(value));
        }
        platform::remove_file(file_of(name));
        return {};
    }
    std::string address(const net::Place &control_plane) const override {
        const bool is_up = chip == nullptr || chip->network().state() == node::Network::State::up;
        return is_up ? own_address(control_plane) : std::string();
    }
    node::Network *network() override { return chip != nullptr ? &chip->network() : nullptr; }
    kubelet::Facts facts(std::string_view command) const override {
        if (command != "TASKS") {
            return {};
        }
        return {{"k32_node", std::to_string(platform::processor_ns() / 1000000) + " ms"}};
    }
    bool has_psram() const override { return board::profiles[platform::profile()] != "board"; }
    bool can_be_control_plane() const override { return board::has_control_plane; }
    bool claim_early_start() override { return chip != nullptr && chip->claim_early_start(); }
    void set_clock(uint64_t seconds) override { platform::set_clock(seconds); }
    void tell(std::string_view line) override { fail(line); }
    int stops() const override { return signals; }

    void is_ready(const node::Options &options, uint16_t port) override {
        platform::print("k32node: node " + options.name + " serves pods for the cluster at " +
                        options.server + "\n");
        if (options.pod_port) {
            platform::print(
                "k32node: pods are served at http://127.0.0.1:" + std::to_string(*options.pod_port) +
                "/; select one with the header " + std::string(names::header_pod) + ": NAMESPACE/NAME\n");
        }
        platform::flush();
        if (line_.ready_file.empty()) {
            return;
        }
        JsonText text;
        text.json.begin_object();
        text.json.name("pid");
        text.json.number(uint64_t(loader_.process()));
        text.put("url", options.server);
        text.put("node", options.name);
        text.json.name("kubeletPort");
        text.json.number(uint64_t(port));
        if (options.pod_port) {
            text.json.name("podPort");
            text.json.number(uint64_t(*options.pod_port));
        }
        text.json.name("nodes");
        text.json.begin_array();
        text.json.string(options.name);
        text.json.end_array();
        control_plane.describe(text, options);
        text.json.end_object();
        if (const Error error = platform::keep_file(line_.ready_file, as_bytes(text.take()))) {
            fail(error.text());
        }
    }

  private:
    std::string file_of(std::string_view name) const {
        return line_.options.data_dir + "/settings/" + std::string(name);
    }

    const node::CommandLine &line_;
    const node::Loader &loader_;
};

// "<ms of Ready> <ms at most>": tests do not wait for minutes.
node::Trial::Times trial_times() {
    node::Trial::Times times;
    const char *told = std::getenv("KUBE32_TRIAL_MS");
    unsigned long long confirm = 0;
    unsigned long long most = 0;
    if (told != nullptr && std::sscanf(told, "%llu %llu", &confirm, &most) == 2) {
        times = {confirm, most};
    }
    return times;
}

bool is_in_steady_cluster() {
    const char *setting = std::getenv("KUBE32_STEADY_CLUSTER");
    return platform::virtual_time() != nullptr && setting != nullptr && std::string_view(setting) == "1";
}

async::Task<Error> run_worker(async::Loop &loop, const node::CommandLine &line, Process &process,
                              node::Commands &commands) {
    Error error = line.has_worker_flash ? process.worker_flash.mount(line.options.data_dir) : Error();
    if (error) {
        co_return error;
    }
    node::Options options = line.options;
    if (line.has_worker_flash) {
        options.data_dir = platform::flash_folder;
    }
    // Like the control plane of a loopback cluster, its workers are not exposed to the network.
    if (options.node_ip.empty() && !line.is_told_on_console &&
        (options.place.host.starts_with("127.") || options.place.host == "localhost")) {
        options.listen = own_address(options.place);
    }
    // After a power failure a node and its control plane come back in any order.
    options.is_patient = platform::exists(options.data_dir + "/credentials.json");
    co_await node::recover_outputs(options);
    // Without settings a worker tries only once, so the model's Wi-Fi must have had its first attempt.
    while (process.chip != nullptr && process.chip->network().state() == node::Network::State::connecting &&
           signals == 0) {
        co_await loop.sleep(supervisor_ms);
    }
    if (line.is_told_on_console) {
        co_await node::work_by_settings(loop, std::move(options), process, commands);
    } else {
        error = co_await node::work(loop, std::move(options), process, commands);
    }
    co_return error;
}

// As a chip boots: deletes what a former role has left, and runs the stored one.
async::Task<Error> run_stored_role(async::Loop &loop, const node::CommandLine &line, Process &process,
                                   node::Commands &commands) {
    const std::string &folder = line.options.data_dir;
    if (node::has_changed_role(process)) {
        node::WorkerFlash::remove(folder);
        Error error = node::wants_control_plane(process) ? node::forget_worker(process, folder)
                                                         : process.control_plane.forget(process);
        if (error) {
            co_return error;
        }
    }
    if (!line.is_control_plane) {
        Error error = co_await run_worker(loop, line, process, commands);
        co_return error;
    }
    node::Options options = line.options;
    if (options.node_ip.empty()) {
        options.node_ip = node::reachable_address(line.server.host);
        options.listen = line.server.host;
    }
    const node::RunControlPlane run = [&](const node::Options &own, const node::ServerOptions &server) {
        return process.control_plane.run(loop, own, server, process, commands);
    };
    co_await node::serve_by_settings(loop, options, line.server, process, commands, run);
    co_return Error();
}

async::Task<void> live(async::Loop &loop, const node::CommandLine &line, Process &process,
                       node::Commands &commands, node::Updates &updates, int &code) {
    async::Tasks background(loop);
    background.spawn(updates.judge(loop));
    background.spawn(node::follow_shifted_clock(loop));
    std::optional<node::TimerThread> supervisor;
    if (process.chip != nullptr) {
        background.spawn(process.chip->beat(loop, commands));
        supervisor.emplace(supervisor_ms, [&process] { process.chip->supervise(); });
    }
    commands.note_name(line.is_told_on_console ? node::name_of(process, line.options) : line.options.name);
    std::optional<node::Console> console;
    if (!line.console.empty()) {
        console.emplace(loop, commands, line.console);
        const Error refused = console->start();
        if (refused) {
            code = fail(refused.text(), 2);
            co_return;
        }
    }
    async::Task<Error> life =
        line.is_told_on_console ? run_stored_role(loop, line, process, commands)
        : line.is_control_plane
            ? process.control_plane.run(loop, line.options, line.server, process, commands)
            : run_worker(loop, line, process, commands);
    const Error error = co_await life;
    code = error ? fail(error.text()) : 0;
    if (net::SerialLink *link = net::SerialLink::current()) {
        link->close();
    }
}

} // namespace

int main(int count, char **words) {
    if (count < 2 || std::string_view(words[1]) == "--help") {
        platform::print(node::usage);
        return count < 2 ? 2 : 0;
    }
    node::CommandLine line;
    if (const Error error = node::read_command_line(count, words, line)) {
        return fail(error.text(), 2);
    }
    utsname system{};
    uname(&system);
    node::Options &options = line.options;
    options.operating_system = std::string_view(system.sysname) == "Darwin" ? "darwin" : "linux";
    options.architecture = std::string_view(system.machine) == "x86_64" ? "amd64" : system.machine;
    options.listen = options.node_ip.empty() ? options.listen : options.node_ip;
    std::signal(SIGINT, on_signal);
    std::signal(SIGTERM, on_signal);
    std::signal(SIGPIPE, SIG_IGN);
    prepare_power_cut();
    if (board::internal_heap_bytes != 0 && board::external_heap_bytes == 0) {
        // As on the chip, before a TLS join can fragment the heap.
        options.memory_bytes = std::min<uint64_t>(options.memory_bytes, board::internal_pod_bytes);
        memory::open_pod_pool(size_t(options.memory_bytes));
    }
    memory::set_reserve(limits::memory_reserve_bytes);
    mkdir(options.data_dir.c_str(), 0700);
    mkdir((options.data_dir + "/modules").c_str(), 0700);
    const node::Trial::Times times = trial_times();
    node::Loader loader(options.data_dir, words, times);
    if (!loader.lock()) { // two would run the same pods
        return fail(options.data_dir + " is in use by another k32node; choose another with --data-dir");
    }
    loader.start();
    if (const Error error = node::join_test_clock()) {
        return fail(error.text(), 2);
    }
    platform::is_cluster_steady = is_in_steady_cluster();
    auto chip = node::ChipModel::open();
    if (!chip) {
        return fail(chip.error().text(), 2);
    }
    options.is_safe_boot = *chip != nullptr && (*chip)->is_safe_boot();
    int code = 0;
    bool starts_anew = false;
    {
        Process process(line, loader, chip->get());
        node::Commands commands(process);
        commands.note_name(options.name);
        node::ProgramSlots slots(loader);
        node::Updates updates(process, slots, commands, node::Trial(times));
        options.firmware = &updates;
        async::Loop loop;
        const auto link = line.is_told_on_console ? node::open_link(loop, process) : nullptr;
        node::SimulatedHardware simulated;
        auto *const probes = process.chip != nullptr ? &process.chip->pins() : nullptr;
        if (const Error error = simulated.start(loop, line, process, commands, probes)) {
            return fail(error.text(), 2);
        }
        loop.run(live(loop, line, process, commands, updates, code));
        starts_anew = commands.is_restart_wanted() && signals == 0;
    }
    if (starts_anew) { // as a board does; its other life has the same number and the same words
        platform::flush();
        return loader.start_anew();
    }
    if (!line.ready_file.empty()) { // one that is left shows that the process was killed
        platform::remove_file(line.ready_file);
    }
    return code;
}
