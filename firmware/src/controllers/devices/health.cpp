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

HealthChecks::HealthChecks(Cluster &in, Controller &devices) : Controller(in), devices_(devices) {
    cluster.device_listener = this;
    cluster.loop.listen(interrupts::lost_event, on_loss_);
}

HealthChecks::~HealthChecks() {
    cluster.device_listener = nullptr;
}

Value HealthChecks::follow(const Value &device, const Value &pod) {
    const std::string key = key_of(device);
    const std::string run = cat(uid_of(pod), pod.at("status.containerStatuses").item(0)["restartCount"]);
    Value &entry = known_.edit(key);
    if (!entry.is("run", run)) {
        entry = make_json("{run:$}", run);
        if (!device.at("spec.image") && !cluster.own_node.empty() && node_of(pod) == cluster.own_node) {
            entry.set("reliable", true);
        }
    }
    add(key);
    return entry;
}

// Each reliable driver is checked as if it were not.
void HealthChecks::distrust_events() {
    cluster.loop.listen(interrupts::lost_event, on_loss_);
    for (Member &entry : known_.edit_each()) {
        if (entry["reliable"]) {
            entry.set("doubted", true);
            add(entry.key());
        }
    }
}

Failure HealthChecks::reconcile(std::string_view key) {
    Value *entry = known_.edit_if(key);
    if (entry == nullptr || (*entry)["busy"]) {
        return {};
    }
    const auto now_ms = int64_t(cluster.loop.now_ms());
    const int64_t quiet_ms = (*entry)["quiet_since"].integer() + devices::report_quiet_ms;
    const int64_t due_ms = (*entry)["due"].integer();
    const bool trusts_events = (*entry)["reliable"] && !(*entry)["doubted"] && (*entry)["health"];
    if (trusts_events && !(*entry)["unconfirmed"]) {
        return {};
    }
    if (const int64_t left_ms = (trusts_events ? due_ms : std::min(due_ms, quiet_ms)) - now_ms; left_ms > 0) {
        add_after(key, uint64_t(left_ms));
        return {};
    }
    Value device = cluster.get(Kind::Device, key);
    if (device.is("status.phase", "Running")) { // else `follow` is called again when it is
        entry->update(make_json("{busy:true,last:$,due:$}", now_ms, now_ms + devices::report_check_ms));
        entry->erase("doubted");
        entry->erase("unconfirmed");
        cluster.tasks.spawn(check(std::move(device), cat((*entry)["run"])));
    }
    return {};
}

void HealthChecks::heard(std::string_view key, std::string_view payload) {
    Value *entry = known_.edit_if(key);
    Value report;
    if (entry == nullptr) {
        return;
    }
    entry->set("quiet_since", int64_t(cluster.loop.now_ms()));
    if (payload.size() > devices::report_max_bytes || Value::parse(payload, report) ||
        !report["ok"].is_bool()) {
        report = make_json("{ok:false,error:$}", text::devices::invalid_report);
    }
    if (!entry->is("seen", outcome_of(report))) {
        entry->set("seen", outcome_of(report));
        entry->set("unconfirmed", true);
        entry->set("due", (*entry)["last"].integer() + devices::report_recheck_ms);
        add(key);
    }
}

std::shared_ptr<HealthChecks::NodeQueue> HealthChecks::queue_of(std::string_view node) {
    for (const auto &queue : queues_) {
        if (queue->node == node) {
            return queue;
        }
    }
    std::erase_if(queues_, [this](const auto &queue) { return !cluster.get(Kind::Node, queue->node); });
    return queues_.emplace_back(std::make_shared<NodeQueue>(cluster.loop, node));
}

async::Task<void> HealthChecks::check(Value device, std::string run) {
    const std::string key = key_of(device);
    const std::shared_ptr<NodeQueue> queue = queue_of(device.str("status.nodeName"));
    const async::Turn::Taken turn = co_await queue->turn.take();
    if (!known_[key].is("run", run)) {
        co_return;
    }
    const uint64_t deadline_ms = cluster.loop.now_ms() + devices::report_timeout_ms;
    const Value report = co_await read_device_report(cluster, device);
    if (known_[key].is("run", run)) {
        record(key, report);
    }
    if (report || cluster.loop.now_ms() < deadline_ms) {
        queue->pause_ms = 0;
        co_return;
    }
    queue->pause_ms = std::clamp(2 * queue->pause_ms, devices::report_pause_ms, devices::report_pause_max_ms);
    co_await cluster.loop.sleep(queue->pause_ms);
}

void HealthChecks::record(const std::string &key, const Value &report) {
    Value *entry = &known_.edit(key);
    entry->erase("busy");
    entry->set("quiet_since", int64_t(cluster.loop.now_ms()));
    add(key);
    if (!report || ((*entry)["seen"] && !entry->is("seen", outcome_of(report)))) {
        entry->set("unconfirmed", true);
    }
    if (!report) {
        entry->set("due", int64_t(cluster.loop.now_ms()) + devices::report_quiet_ms);
        return;
    }
    const bool is_ok = bool(report["ok"]);
    const std::string_view error = report_text(report["error"]), wiring = report_text(report["wiring"]);
    entry->set("seen", outcome_of(report));
    if (!is_ok && error == devices::no_reading) {
        return;
    }
    const char *health = is_ok ? "Healthy" : "Unhealthy";
    const std::string message = is_ok ? std::string() : cat(error, wiring.empty() ? "" : ": ", wiring);
    if (!entry->is("health", health) || !entry->is("message", message)) {
        entry->set("health", health);
        entry->set("message", message);
        devices_.add(key);
    }
}

} // namespace kube32::controllers::device
