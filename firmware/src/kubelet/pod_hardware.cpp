// A pod holds its hardware from before its first container until it has ended, so that no other pod
// takes it while a container restarts.
#include "pod.hpp"

#include "kube32/base/words.hpp"
#include "kube32/formats/sha256.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_hardware.hpp"
#include "kube32/hardware/board.hpp"
#include "kube32/hardware/test_lease.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/system.hpp"

namespace kube32::kubelet {

namespace {

// "I2C bus 0, address 0x77, SDA GPIO 2, SCL GPIO 1" or "GPIO 4". Allocation.wiring is the same in Python.
std::string wiring_of(const hardware::Allocation &held) {
    if (!held.device) {
        return held.pins == 0 ? std::string() : "GPIO " + hardware::list_of(held.pins);
    }
    const hardware::I2cDevice &device = *held.device;
    const auto &pins = held.settings[size_t(device.bus)].pins;
    const uint8_t address[] = {uint8_t(device.address)}, mux[] = {uint8_t(device.mux)};
    std::string text = "I2C bus ";
    text.append(decimal(device.bus)).append(", address 0x").append(hex(address));
    if (device.mux >= 0) {
        text.append(", multiplexer 0x").append(hex(mux)).append(" channel ").append(decimal(device.channel));
    }
    text.append(", SDA GPIO ").append(decimal(pins[0])).append(", SCL GPIO ").append(decimal(pins[1]));
    return text;
}

} // namespace

// Counted pins are recorded, so that the pod gets the same ones after a restart of the node.
Error PodWorker::try_claim() {
    const hardware::Request request = hardware::request_of(pod_->whole());
    if (request.empty() || !node_.hardware->has_layout()) {
        return {};
    }
    const std::string file = folder() + "/pins";
    const auto before =
        hardware::Bits(parse_integer(as_text(platform::KeptFile(file).content())).value_or(0));
    std::unique_ptr<hardware::Claim> claim;
    Error error = node_.hardware->claim(request, before, claim);
    if (!error && claim->allocation().counted != before) {
        error = platform::keep_file(file, as_bytes(decimal(int64_t(claim->allocation().counted))));
    }
    if (!error) {
        if (claim->allocation().outputs != 0) {
            std::string holder = uid_;
            for (const JsonView owner : (*pod_)["metadata"]["ownerReferences"]) {
                if (owner["controller"].is("true")) {
                    holder = owner["uid"].text();
                }
            }
            claim->save_outputs_in(node_.folder + "/outputs", std::move(holder));
        }
        if (hardware::contains(claim->allocation().counted, hardware::boot_driven_pin)) {
            tell(std::string(), events::PinDrivenAtBoot, decimal(hardware::boot_driven_pin));
        }
        claim_ = std::move(claim);
    }
    return error;
}

async::Task<bool> PodWorker::claim_hardware() {
    if (hardware::TestLease *lease = node_.hardware->test_lease(); lease && !lease->held.is_set()) {
        report_waiting(hardware::reason_test_lease, text::hardware::awaits_runner.text);
        co_await lease->held.wait();
    }
    const bool needs_pins = hardware::request_of(pod_->whole()).needs_pins();
    for (std::string told;;) {
        if (needs_pins) {
            co_await node_.hardware->wait_for_scan();
        }
        if (is_stopping()) {
            break;
        }
        const Error error = try_claim();
        if (!error) {
            co_return true;
        }
        const bool is_final = error.kind() == ErrorKind::refused;
        if (told != error.text()) {
            told = error.text();
            for (const auto &container : containers_) {
                container->wait(is_final ? hardware::reason_refused : hardware::reason_waiting, told);
            }
            if (is_final) {
                record_.reason = hardware::reason_refused;
                record_.message = told;
                fail();
            }
            tell(std::string(), events::Failed, told);
            changed();
        }
        if (is_final) {
            break;
        }
        co_await node_.loop.sleep(hardware::grant_retry_ms);
    }
    co_return false;
}

// A container that has completed keeps its status, or the next boot would run it again.
void PodWorker::report_waiting(std::string_view reason, std::string_view message) {
    for (const auto &container : containers_) {
        if (container->record().terminated.empty() || container->record().exit_code != 0) {
            container->wait(reason, std::string(message));
        }
    }
    changed();
}

void PodWorker::add_hardware_variables(Variables &into) const {
    if (claim_ == nullptr) {
        return;
    }
    const hardware::Allocation &held = claim_->allocation();
    if (into.contains("DEVICE_DRIVER")) {
        into.emplace(hardware::device_wiring, wiring_of(held));
    }
    if (into.contains("DEVICE_DRIVER") || held.buses != 0) {
        into.emplace(hardware::device_abi, decimal(hardware::abi_level));
    }
    for (const auto &[name, numbers] : {std::pair(hardware::counted_pins, held.counted & held.outputs),
                                        {hardware::counted_channels, (held.counted & ~held.outputs) >> 1}}) {
        if (numbers != 0 && !into.contains(std::string(name))) {
            into[std::string(name)] = hardware::list_of(numbers);
        }
    }
}

} // namespace kube32::kubelet
