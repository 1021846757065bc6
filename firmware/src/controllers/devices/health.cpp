#include "health.hpp"

#include "kube32/generated/api_devices.hpp"
#include "kube32/generated/messages_devices.hpp"

#include <algorithm>

namespace kube32::controllers::device {

using namespace api;

namespace {

std::string_view report_text(const Value &text) {
    return text.is_string() ? first_chars(text.str(), devices::report_message_chars) : std::string_view();
}

std::string outcome_of(const Value &report) {
    return cat(report["ok"], report_text(report["error"]));
}

} // namespace

HealthChecks::HealthChecks(Cluster &cluster, Controller &controller)
    : cluster_(cluster), controller_(controller) {
    cluster.device_listener = this;
}

HealthChecks::~HealthChecks() {
    cluster_.device_listener = nullptr;
}

Value HealthChecks::follow(const Value &device, const Value &pod) {
    const std::string key = key_of(device);
    const std::string run = cat(uid_of(pod), pod.at("status.containerStatuses").item(0)["restartCount"]);
    const auto now_ms = int64_t(cluster_.loop.now_ms());
    Value &entry = known_.edit(key);
    if (!entry.is("run", run)) {
        entry = make_json("{run:$}", run);
    }
    if (entry["busy"] || !device.is("status.phase", "Running")) {
        return entry;
    }
    const int64_t due_ms =
        std::min<int64_t>(entry["due"].integer(), entry["quiet_since"].integer() + devices::report_quiet_ms);
    if (const int64_t left_ms = due_ms - now_ms; left_ms > 0) {
        controller_.add_after(key, uint64_t(left_ms));
        return entry;
    }
    entry.update(make_json("{busy:true,last:$,due:$}", now_ms, now_ms + devices::report_check_ms));
    Value found = entry;
    cluster_.tasks.spawn(check(device, run));
    return found;
}

void HealthChecks::heard(std::string_view key, std::string_view payload) {
    Value *entry = known_.edit_if(key);
    Value report;
    if (entry == nullptr) {
        return;
    }
    entry->set("quiet_since", int64_t(cluster_.loop.now_ms()));
    if (payload.size() > devices::report_max_bytes || Value::parse(payload, report) ||
        !report["ok"].is_bool()) {
        report = make_json("{ok:false,error:$}", text::devices::invalid_report);
    }
    if (!entry->is("seen", outcome_of(report))) {
        entry->set("seen", outcome_of(report));
        entry->set("due", (*entry)["last"].integer() + devices::report_recheck_ms);
        controller_.add(key);
    }
}

async::Task<void> HealthChecks::check(Value device, std::string run) {
    const Value report = co_await read_device_report(cluster_, device);
    const std::string key = key_of(device);
    Value *entry = known_.edit_if(key);
    if (entry == nullptr || !entry->is("run", run)) {
        co_return;
    }
    entry->erase("busy");
    entry->set("quiet_since", int64_t(cluster_.loop.now_ms()));
    controller_.add(key);
    if (!report) {
        entry->set("due", int64_t(cluster_.loop.now_ms()) + devices::report_quiet_ms);
        co_return;
    }
    const bool is_ok = bool(report["ok"]);
    const std::string_view error = report_text(report["error"]), wiring = report_text(report["wiring"]);
    entry->set("seen", outcome_of(report));
    if (is_ok || error != devices::no_reading) {
        entry->set("health", is_ok ? "Healthy" : "Unhealthy");
        entry->set("message", is_ok ? std::string() : cat(error, wiring.empty() ? "" : ": ", wiring));
    }
}

} // namespace kube32::controllers::device
