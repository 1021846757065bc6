// Boot: connects the portable node and its supervisor to ESP-IDF.
//
// Order: what needs large pieces of memory goes first, since Wi-Fi and TCP/IP leave the heap in small ones.
#include "board.hpp"

#include "app_slots.hpp"
#include "console.hpp"
#include "control_plane.hpp"
#include "crash.hpp"
#include "files.hpp"
#include "flash_clock.hpp"
#include "hardware.hpp"
#include "heap.hpp"
#include "image_data.hpp"
#include "link_ports.hpp"
#include "native_code.hpp"
#include "network.hpp"
#include "random.hpp"
#include "reset.hpp"
#include "settings.hpp"
#include "storage.hpp"
#include "switches.hpp"
#include "tasks.hpp"

#include "node/last_crash.hpp"
#include "node/settings.hpp"
#include "node/supervisor.hpp"
#include "node/updates.hpp"
#include "node/usb_link.hpp"
#include "node/worker.hpp"

#include "kube32/async/tasks.hpp"
#include "kube32/base/memory.hpp"
#include "kube32/base/pod_pool.hpp"
#include "kube32/formats/sha256.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/board.hpp"
#include "kube32/platform/external_ram.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/system.hpp"

#include <esp_attr.h>
#include <esp_mac.h>
#include <esp_system.h>
#include <esp_task_wdt.h>
#include <freertos/FreeRTOS.h>
#include <freertos/task.h>
#include <sys/time.h>

#include <algorithm>
#include <array>
#include <atomic>

namespace kube32::board {

namespace {

constexpr uint16_t kubelet_port = 7000;
constexpr uint32_t beat_ms = 500;
constexpr uint32_t between_sectors_ms = 50;
constexpr const char *node_task = "k32_node";
constexpr std::string_view access_point_setting = "wifi_last_ap";
constexpr std::string_view seal_key_setting = "code_seal_key";

RTC_NOINIT_ATTR node::SafeBoot safe_boot;

bool is_linked;               // for this boot: it uses the USB link, and never opens the network's driver
bool is_control_plane;        // for this boot
std::atomic<bool> has_tcp_ip; // the node's task may begin

// In hex; the last six digits tell boards of one kind apart.
std::string mac() {
    std::array<uint8_t, 6> bytes{};
    esp_efuse_mac_get_default(bytes.data());
    return hex(bytes);
}

node::Techniques configured_switches() {
    return node::parse_techniques(setting(node::disable_setting)).value_or(0);
}

// If one more crash leads to a safe boot, that boot must know it before it can read the reset reason.
void prepare_for_crash(node::Techniques configured) {
    const bool is_next_safe = safe_boot.crashes() + 1 >= limits::board_crashes;
    disable_in_next_boot(is_next_safe ? node::technique::dispensable : configured);
}

kubelet::Facts status_facts() {
    kubelet::Facts facts{{"mac", mac()}, {"reset", std::string(node::name_of(last_reset()))}};
    if (const auto mhz = flash_clock_mhz()) {
        facts.emplace_back("flashMhz", decimal(*mhz));
    }
    if (disabled_techniques() != 0) {
        facts.emplace_back("disabled", node::technique_names(disabled_techniques()));
    }
    return facts;
}

node::Options options();

node::NetworkDriver &chosen_driver() {
    static node::LinkDriver link_driver;
    return is_linked ? link_driver : network_driver();
}

std::string node_address() {
    return is_linked ? std::string(usb_link::address) : own_address();
}

kubelet::ImageData *image_data_if_any() {
    if constexpr (has_control_plane) {
        return &image_data();
    }
    return nullptr;
}

class Chip final : public node::Machine, node::Supervisor::System {
  public:
    Chip()
        : network_(chosen_driver(), node::stored_wifi(*this), node::name_of(*this, options())),
          supervisor_(*this, network_, safe_boot, last_reset()) {}
    node::Supervisor &supervisor() { return supervisor_; }

    std::string setting(std::string_view name) const override { return board::setting(name); }
    Error set(std::string_view name, std::string_view value) override { return set_setting(name, value); }
    node::Network *network() override { return &network_; }
    std::string address(const net::Place &) const override { return node_address(); }
    kubelet::Facts facts(std::string_view command) const override {
        return command == "STATUS"  ? status_facts()
               : command == "HEAP"  ? heap_facts()
               : command == "TASKS" ? task_facts()
               : command == "NET"   ? network_facts()
                                    : kubelet::Facts();
    }
    void is_ready(const node::Options &options, uint16_t) override {
        tell("node " + options.name + " serves pods for the cluster at " + options.server);
        tell_heap("ready");
    }
    bool has_psram() const override { return platform::has_external_ram(); }
    bool can_be_control_plane() const override { return has_control_plane; }
    bool has_image_data() override {
        kubelet::ImageData *const data = image_data_if_any();
        return data != nullptr && data->place() != kubelet::ImageData::Place::missing;
    }
    bool claim_early_start() override { return supervisor_.claim_early_start(); }
    void set_clock(uint64_t seconds) override {
        const timeval now{time_t(seconds), 0};
        settimeofday(&now, nullptr);
        interrupts::raise(interrupts::clock);
    }
    void heard(uint64_t ms) override { supervisor_.heard(ms); }
    void tell(std::string_view line) override {
        platform::print("k32node: " + escape_controls(line) + "\n");
        platform::flush();
    }
    int stops() const override { return 0; }

  private:
    uint64_t uptime_ms() const override { return platform::boot_ms(); }
    void log(std::string_view line) override { tell(line); }
    std::string last_access_point() const override { return setting(access_point_setting); }
    void store_access_point(std::string_view access_point) override {
        if (const Error error = set(access_point_setting, access_point)) {
            tell(error.text()); // the next boot scans
        }
    }
    void abort() override {
        // The other core's backtrace is taken at this task's priority, which must exceed a spinning task's.
        vTaskPrioritySet(nullptr, configMAX_PRIORITIES - 1);
        abort_for_task(node_task, "the node's task is stuck");
    }
    kubelet::Facts network_facts() const {
        kubelet::Facts facts = is_linked ? kubelet::Facts() : link_facts(network_);
        facts.emplace_back("address", node_address());
        return facts;
    }

    node::Network network_;
    node::Supervisor supervisor_;
};

// Shows that the loop turns, and uses its idle time.
async::Task<void> beat(async::Loop &loop, node::Supervisor &supervisor, node::Commands &commands,
                       node::Updates &updates) {
    const node::Techniques configured = configured_switches();
    while (true) {
        supervisor.heartbeat();
        prepare_for_crash(configured);
        if (const node::ControlPlaneStatus *plane = commands.control_plane()) {
            supervisor.served(plane->last_request_ms());
        }
        if (platform::boot_ms() >= limits::node_offline_start_ms) { // an erase would delay the first pods
            work_ahead();
            while (updates.work_ahead()) {
                supervisor.heartbeat();
                co_await loop.sleep(between_sectors_ms);
            }
        }
        write_console(commands.improv().poll(loop.now_ms()));
        if (!commands.improv().is_trying()) { // a restart would lose the new credentials
            supervisor.note_address(own_address());
            if (supervisor.wants_restart()) {
                commands.want_restart();
            }
        }
        co_await loop.sleep(loop.until_beat(beat_ms));
    }
}

// It is a setting because nothing that reads or writes files reaches those. Empty if it cannot be stored.
std::string seal_key() {
    std::string key = setting(seal_key_setting);
    if (key.empty()) {
        Digest secret{};
        platform::random(secret);
        key = hex(secret);
        if (set_setting(seal_key_setting, key)) {
            key.clear();
        }
    }
    return key;
}

node::Options options() {
    node::Options made;
    made.name = "kube32-" + mac().substr(6);
    made.port = kubelet_port;
    made.operating_system = "freertos";
    made.architecture = "xtensa";
    made.memory_bytes = pod_memory_bytes();
    return made;
}

async::Task<void> run_role(async::Loop &loop, node::Options &&told, Chip &chip, node::Commands &commands) {
    if constexpr (has_control_plane) {
        if (is_control_plane) {
            return serve_cluster(loop, std::move(told), chip, commands, chip.supervisor());
        }
    }
    return node::work_supervised(loop, std::move(told), chip, commands, chip.supervisor());
}

// A control plane opens its flash later, on the node's larger stack.
Error prepare_role(Chip &chip) {
    if constexpr (has_control_plane) {
        is_control_plane = node::wants_control_plane(chip) && !node::check_control_plane(chip);
        if (is_control_plane) {
            start_crypto_task();
            return {};
        }
    }
    if (!node::wants_control_plane(chip) && node::has_changed_role(chip)) {
        auto flash = open_partitions();
        if (Error error = flash ? node::forget_control_plane(chip, flash->journal) : flash.take_error()) {
            return error;
        }
    }
    return open_files();
}

// The task `k32_node`.
void live(void *argument) {
    while (!has_tcp_ip) {
        vTaskDelay(pdMS_TO_TICKS(10));
    }
    async::Loop loop;
    Chip &chip = *static_cast<Chip *>(argument);
    node::Commands commands(chip);
    commands.note_name(node::name_of(chip, options()));
    platform::print(commands.greeting());
    const auto link = is_linked ? node::open_link(loop, chip) : nullptr;
    serve_console(loop, commands);
    AppSlots slots;
    node::Updates updates(chip, slots, commands, node::Trial(), image_data_if_any());
    node::Options told = options();
    told.is_safe_boot = chip.supervisor().is_safe_boot();
    told.firmware = &updates;
    // Without PSRAM, a module's tables must be allocated in the order for which the heap has reserved a gap.
    const std::string key = platform::has_external_ram() ? seal_key() : std::string();
    told.seal_key = key;
    told.hardware = &start_hardware(loop, chip, commands);
    told.card = start_card(loop, *told.hardware);
    chip.supervisor().hold_network(); // until the role has turned off the strips
    async::Tasks background(loop);
    background.spawn(beat(loop, chip.supervisor(), commands, updates));
    background.spawn(updates.judge(loop));
    loop.run(run_role(loop, std::move(told), chip, commands));
    if (link != nullptr) {
        link->close();
    }
    vTaskDelay(pdMS_TO_TICKS(200)); // the console's last answer
    disable_in_next_boot(configured_switches());
    esp_restart();
}

[[noreturn]] void supervise(node::Supervisor &supervisor) {
    esp_task_wdt_add(nullptr);
    while (true) {
        const bool had_network = supervisor.has_started_network();
        esp_task_wdt_reset();
        vTaskDelay(pdMS_TO_TICKS(supervisor.pause_ms()));
        supervisor.tick();
        if (!had_network && supervisor.has_started_network()) {
            tell_heap("network");
        }
    }
}

} // namespace

void run() {
    add_unused_cache_to_heap();
    release_pins();
    open_console();
    seed_random();
    tell_heap("start");
    open_settings();
    is_linked = node::parse_link(setting(node::link_setting)).has_value();
    if (is_linked) {
        prepare_uart_for_link();
    }
    static Chip chip;
    std::string crash = take_crash();
    if constexpr (has_native_code) {
        note_native_crash(last_reset(), crash);
    }
    if (!crash.empty()) {
        node::store_crash(chip, std::exchange(crash, {}));
    }
    const node::Techniques configured = configured_switches();
    if (!apply_switches(configured, chip.supervisor().is_safe_boot(), last_reset())) {
        esp_restart();
    }
    prepare_for_crash(configured);
    if (disabled_techniques() != 0) {
        chip.report("disabled in this boot: " + node::technique_names(disabled_techniques()));
    }
    if (platform::has_external_ram()) {
        start_storage();
    }
    if (const Error error = prepare_role(chip)) {
        platform::print_error("cannot open the flash storage: " + std::string(error.text()) + "\n");
    }
    if (!platform::has_external_ram()) {
        memory::open_pod_pool(pod_memory_bytes());
    }
    memory::set_reserve(limits::memory_reserve_bytes);
    const bool is_external = platform::has_external_ram();
    start_task({node_task, is_control_plane ? control_plane_stack_bytes : node_stack_bytes, 5, node_core,
                is_external},
               live, &chip);
    tell_heap("flash");
    start_tcp_ip();
    has_tcp_ip = true;
    supervise(chip.supervisor());
}

} // namespace kube32::board
