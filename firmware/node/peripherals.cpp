// The board's type, its status screen, and its console commands.
#include "peripherals.hpp"

#include "kube32/base/time.hpp"
#include "kube32/base/words.hpp"
#include "kube32/generated/board.hpp"
#include "kube32/generated/layouts.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_hardware.hpp"
#include "kube32/platform/system.hpp"

namespace kube32::node {

namespace {

bool has_screen(const hardware::Board *board) {
    return board::has_display && board != nullptr && board->layout().display.chip != hardware::Chip::none;
}

} // namespace

const hardware::Layout &stored_layout(Machine &machine) {
    static constexpr hardware::Layout unknown;
    std::string name = machine.setting("board");
    const bool is_new = name.empty() && machine.setting("wifi_ssid").empty();
    // An image for a devkit that finds no PSRAM is on another board, whose pins it must not drive.
    const bool is_foreign = board::has_control_plane && !machine.has_psram();
    if (is_new && !is_foreign && !hardware::layouts.empty()) {
        name = hardware::layouts.begin()->name;
        if (const Error error = machine.set("board", name)) {
            machine.report(error.text());
        }
    }
    const hardware::Layout *found = hardware::find_layout(name);
    if (found == nullptr && !hardware::layouts.empty()) {
        machine.report(words(text::hardware::no_board, hardware::layout_names()));
    }
    return found != nullptr ? *found : unknown;
}

hardware::NodeStatus node_status(Machine &machine, const Commands &commands) {
    hardware::NodeStatus status;
    status.name = commands.name();
    status.problem = commands.state();
    const kubelet::Kubelet *kubelet = commands.asked();
    if (kubelet != nullptr && commands.is_ready()) {
        const bool is_heard =
            time_between(kubelet->renewed_ms(), platform::boot_ms()) < 1000 * limits::node_lease_duration_s;
        status.problem = is_heard ? "" : text::hardware::unreachable.text;
    }
    // A status LED asks every second, and it shows only whether there is a problem.
    if (!has_screen(commands.hardware())) {
        return status;
    }
    if (const Network *network = machine.network()) {
        status.network = network->ssid() + " " + machine.address({});
    }
    if (kubelet != nullptr) {
        kubelet->describe(status);
    }
    return status;
}

Error hardware_command(hardware::Board *board, std::string_view name, std::string_view value,
                       kubelet::Facts &report) {
    if (board == nullptr) {
        return Error::of(ErrorKind::refused, text::hardware::no_device, "hardware");
    }
    if (!board->has_layout()) {
        return Error::of(ErrorKind::refused, text::hardware::no_board, hardware::layout_names());
    }
    return name == "KEY" ? board->queue_keys(value.empty() ? "\n" : value) : board->self_test(report);
}

} // namespace kube32::node
