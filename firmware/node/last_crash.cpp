#include "last_crash.hpp"

#include "kube32/base/words.hpp"
#include "kube32/generated/events.hpp"

namespace kube32::node {

namespace {

constexpr std::string_view crash_setting = "crash";
constexpr std::string_view unreported_setting = "crash_is_new";

bool set_or_log(Machine &machine, std::string_view name, std::string_view value) {
    const Error error = machine.set(name, value);
    if (error) {
        machine.report(error.text());
    }
    return !error;
}

} // namespace

void store_crash(Machine &machine, std::string_view description) {
    machine.report(words(events::FirmwareCrashed.message, description));
    if (set_or_log(machine, crash_setting, description)) {
        set_or_log(machine, unreported_setting, "true");
    }
}

std::string last_crash(const Machine &machine) {
    return machine.setting(crash_setting);
}

void report_crash(Machine &machine, kubelet::Kubelet &kubelet) {
    if (!machine.setting(unreported_setting).empty()) {
        kubelet.report_crash(last_crash(machine),
                             [&machine] { set_or_log(machine, unreported_setting, ""); });
    }
}

} // namespace kube32::node
