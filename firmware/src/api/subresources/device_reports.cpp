// /metrics/devices: the readings of all Devices, for Prometheus. Each request reads the drivers, so nothing
// is stored. host/kube32/api/metrics/devices.py is the same in Python.
#include "kube32/api/device_reports.hpp"

#include "forwarding.hpp"
#include "proxy.hpp"
#include "workload_handlers.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/generated/api_devices.hpp"
#include "kube32/generated/messages_devices.hpp"
#include "kube32/generated/names.hpp"

#include <algorithm>

namespace kube32::api {

namespace {

// The time limit includes waiting for the node's other pods, so those of a dead node time out together.
async::Task<void> request_json(Cluster &cluster, std::string_view node_name, std::string target,
                               std::string_view body, size_t max_bytes, PodResponse &response) {
    const std::shared_ptr<NodeTraffic> node = cluster.forwarding->traffic_of(node_name);
    const async::Turn::Taken turn = co_await node->sampling.take();
    const net::Client::Request request{
        .method = body.empty() ? "GET" : "POST", .target = target, .body = body};
    KubeletStream stream;
    stream.caller = Caller::user;
    stream.is_background = true;
    if (const Failure failure = co_await cluster.kubelets->request(node->name, request, stream); !failure) {
        response.json = co_await stream.read_json(max_bytes);
        response.status = stream.status();
    }
}

struct DeviceSamples {
    void add(const Value &device, const Value &report) {
        const std::string labels =
            cat("{namespace=\"", namespace_of(device), "\",device=\"", name_of(device), "\",driver=\"",
                device.at("spec.driver"), "\",node=\"", device.at("status.nodeName"));
        const bool is_up = report.is("ok", true);
        up += cat("kube32_device_up", labels, is_up ? "\"} 1\n" : "\"} 0\n");
        if (!is_up || !report["readings"].is_object()) {
            return;
        }
        for (const Member &reading : report["readings"]) {
            const bool is_plain = std::ranges::all_of(
                reading.key(), [](char c) { return c >= ' ' && c <= '~' && c != '"' && c != '\\'; });
            if (!is_plain || !(reading.is_number() || reading.is_bool())) {
                continue;
            }
            const std::string line =
                cat("kube32_device_reading", labels, "\",reading=\"", reading.key(), "\"} ",
                    reading.is_number() ? reading.str()
                    : reading           ? "1"
                                        : "0",
                    "\n");
            append(readings, line);
        }
    }

    void append(std::string &lines, const std::string &line) {
        // Growing the text needs twice its size, and the response copies it.
        is_incomplete |= !memory::has_room(memory::Work::grows, 3 * (lines.size() + line.size()));
        if (!is_incomplete) {
            lines += line;
        }
    }

    std::string up, readings, rules_up, rules_fired;
    bool is_incomplete = false;
};

async::Task<void> sample_device(Cluster &cluster, Value device, DeviceSamples &samples) {
    const Value report = co_await read_device_report(cluster, device);
    samples.add(device, report);
}

async::Task<void> sample_firings(Cluster &cluster, Value pod, std::string labels, DeviceSamples &samples) {
    PodResponse status;
    co_await request_from_pod(cluster, pod, "", {}, status);
    int64_t number = 0;
    for (const Value &rule : status.json["rules"]) {
        number++;
        if (rule["fired"].is_number()) {
            samples.append(samples.rules_fired, cat("kube32_rules_fired_total", labels, "\",rule=\"", number,
                                                    "\"} ", rule.str("fired"), "\n"));
        }
    }
}

void sample_rules(Cluster &cluster, TaskGroup &requests, DeviceSamples &samples) {
    for (const Value &summary : cluster.list(Kind::ConfigMap)) {
        if (const Value &name = labels_of(summary)[names::label_rules]) {
            const Value pod = cluster.get(Kind::Pod, key_of(summary));
            const std::string labels = cat("{namespace=\"", namespace_of(summary), "\",rules=\"", name);
            const bool is_up = is_true(pod, "Ready") && !is_deleting(pod);
            samples.rules_up += cat("kube32_rules_up", labels, is_up ? "\"} 1\n" : "\"} 0\n");
            if (is_up) {
                requests.spawn(sample_firings(cluster, pod, labels, samples));
            }
        }
    }
}

// Empty if the cluster has no rules.
std::string rules_families(const DeviceSamples &samples) {
    if (samples.rules_up.empty()) {
        return {};
    }
    return cat("# HELP kube32_rules_up ", text::devices::rules_up_help, "\n# TYPE kube32_rules_up gauge\n",
               samples.rules_up, "# HELP kube32_rules_fired_total ", text::devices::rules_fired_help,
               "\n# TYPE kube32_rules_fired_total counter\n", samples.rules_fired);
}

} // namespace

// devices/readings: the two requests that operate nothing. The client chooses no path, query or body.
async::Task<Answer> device_readings(Call &call) {
    Value device;
    K32_CO_TRY(call.method == "GET" ? call.existing(device) : method_not_allowed());
    if (!device.at("status.podName")) {
        co_return unavailable(say(text::devices::no_driver, call.name), 1);
    }
    call.rest = call.q("describe") == "true" ? "describe" : "";
    call.query_part = {};
    const std::string pod = cat(call.name, "-driver");
    ProxiedRequest request(call);
    co_await request.send_to_pod(pod);
    Answer relayed = co_await request.relay();
    co_return relayed;
}

async::Task<void> request_from_pod(Cluster &cluster, const Value &pod, std::string_view path,
                                   std::string_view body, PodResponse &response) {
    co_await async::within(cluster.loop, devices::report_timeout_ms,
                           request_json(cluster, node_of(pod), cat("/proxy/", key_of(pod), "/", path), body,
                                        2 * devices::report_max_bytes, response));
}

async::Task<Value> read_device_report(Cluster &cluster, Value device) {
    PodResponse response;
    Value &report = response.json;
    if (device.is("status.phase", "Running")) {
        co_await async::within(cluster.loop, devices::report_timeout_ms,
                               request_json(cluster, device.str("status.nodeName"),
                                            cat("/proxy/", key_of(device), "-driver/"), {},
                                            devices::report_max_bytes, response));
    }
    if (!report["ok"].is_bool()) {
        report =
            response.status == 200 ? make_json("{ok:false,error:$}", text::devices::invalid_report) : Value();
    }
    co_return report;
}

async::Task<Answer> device_metrics(Call &call) {
    constexpr size_t bytes_per_device = 2048;
    if (call.method != "GET") {
        co_return method_not_allowed();
    }
    K32_CO_TRY(check_memory(bytes_per_device * call.cluster.count(Kind::Device)));
    DeviceSamples samples;
    TaskGroup requests(call.cluster.loop);
    for (const Value &device : call.cluster.list(Kind::Device)) {
        requests.spawn(sample_device(call.cluster, device, samples));
    }
    sample_rules(call.cluster, requests, samples);
    co_await requests.all();
    K32_CO_TRY(check_memory(samples.is_incomplete ? SIZE_MAX / 2
                                                  : 2 * (samples.up.size() + samples.readings.size() +
                                                         samples.rules_fired.size())));
    co_return Answer(200, "text/plain; version=0.0.4",
                     cat("# HELP kube32_device_up ", text::devices::up_help,
                         "\n# TYPE kube32_device_up gauge\n", samples.up, "# HELP kube32_device_reading ",
                         text::devices::reading_help, "\n# TYPE kube32_device_reading gauge\n",
                         samples.readings, rules_families(samples)));
}

} // namespace kube32::api
