// metrics.k8s.io, for `kubectl top`. Kubelets are sampled on demand, at most once in metrics_window_ms. CPU
// use is the rate between two samples; for the first one, it is the average since the start.
#include "forwarding.hpp"
#include "workload_handlers.hpp"

#include "kube32/api/formats/needs.hpp"
#include "kube32/api/selectors.hpp"
#include "kube32/formats/times.hpp"
#include "kube32/platform/system.hpp"
#include "kube32/storage/store.hpp"

namespace kube32::api {

namespace {

constexpr int64_t mebibyte = 1 << 20;

// As in metrics-server, a node that does not answer is left out.
async::Task<void> refresh_sample(Cluster &cluster, std::shared_ptr<NodeTraffic> node) {
    const async::Turn::Taken turn = co_await node->sampling.take();
    if (node->sample_expires_ms <= cluster.loop.now_ms()) {
        const KubeletAnswer reply =
            co_await cluster.kubelets->ask(node->name, "GET", "/stats", limits::kubelet_connect_ms);
        const bool is_valid = reply.status == 200 && reply.body["monotonicMs"].is_integer();
        node->earlier_stats = node->stats;
        node->stats = is_valid ? reply.body : Value::none();
        node->sampled_us = int64_t(platform::unix_us());
        node->sample_expires_ms =
            cluster.loop.now_ms() + (is_valid ? uint64_t(limits::metrics_window_ms) : 100);
    }
}

// A count from a kubelet, small enough for sums and differences.
int64_t stat_count(const Value &row, const char *name) {
    return std::min(std::max<int64_t>(row[name].integer(), 0), INT64_MAX / 4);
}

// `kubectl top` truncates memory to whole Mi, which would be 0 for a small pod, so it gets them rounded up.
Value usage_of(const Value &now, const Value &then, int64_t window_ms, bool in_whole_mi) {
    const auto spent =
        uint64_t(std::max<int64_t>(stat_count(now, "cpuNanos") - stat_count(then, "cpuNanos"), 0));
    // Start times are in whole seconds, so a container is at least one second old.
    const auto ms = uint64_t(then ? window_ms : std::max<int64_t>(window_ms, 1000));
    const int64_t bytes = stat_count(now, "memoryBytes");
    return make_json("{cpu:$,memory:$}", cat(spent / ms * 1000 + spent % ms * 1000 / ms, "n"),
                     cat((in_whole_mi ? (bytes + mebibyte - 1) & -mebibyte : bytes) >> 10, "Ki"));
}

class MetricsRow {
  public:
    MetricsRow(const Call &call, const NodeTraffic &node)
        : call_(call), sampled_ms_(node.sampled_us / 1000), stats_(node.stats),
          interval_ms_(stat_count(stats_, "monotonicMs") - stat_count(node.earlier_stats, "monotonicMs")),
          earlier_(interval_ms_ > 0 ? node.earlier_stats : Value::none()), // unless the node has restarted
          uptime_ms_(stats_.at("node.uptimeMs").integer(stat_count(stats_, "monotonicMs"))),
          is_top_(call.header("Kubectl-Command").starts_with("kubectl top")) {}

    Value of_node(const Value &node) const {
        const int64_t window_ms = earlier_ ? interval_ms_ : uptime_ms_;
        const bool is_large = allocatable(node)["memory"].integer() >= 64 * mebibyte;
        return row(node, window_ms, "usage",
                   usage_of(stats_["node"], earlier_["node"], window_ms, is_top_ && is_large));
    }

    Value of_pod(const Value &pod) const {
        Value containers;
        int64_t longest_ms = 0;
        for (const Value &used : stats_["pods"].find("uid", uid_of(pod))["containers"]) {
            const Value &name = used["name"];
            const Value &then = earlier_["pods"].find("uid", uid_of(pod))["containers"].find("name", name);
            const bool is_same_run = then && stat_count(then, "cpuNanos") <= stat_count(used, "cpuNanos");
            const int64_t window_ms = is_same_run ? interval_ms_ : age_ms(pod, name);
            longest_ms = std::max(longest_ms, window_ms);
            containers.push(
                make_json("{name:$,usage:$}", name,
                          usage_of(used, is_same_run ? then : Value::none(), window_ms, is_top_)));
        }
        return containers ? row(pod, longest_ms, "containers", containers) : Value();
    }

  private:
    int64_t age_ms(const Value &pod, const Value &container) const {
        for (const char *path : {"status.containerStatuses", "status.initContainerStatuses"}) {
            const auto started_s =
                unix_seconds(pod.at(path).find("name", container).str("state.running.startedAt"));
            if (started_s && sampled_ms_ != 0) {
                return sampled_ms_ - *started_s * 1000;
            }
        }
        return uptime_ms_;
    }

    Value row(const Value &object, int64_t window_ms, const char *name, const Value &content) const {
        window_ms = std::max<int64_t>(window_ms, 1);
        std::string fraction = decimal(1000 + window_ms % 1000);
        fraction[0] = '.';
        fraction.resize(fraction.find_last_not_of(".0") + 1);
        return make_json("{kind:$,apiVersion:$,metadata:{name:$,namespace:?,labels:?,creationTimestamp:?},"
                         "timestamp:?,window:$,$:$}",
                         call_.resource->kind, call_.resource->api_version, name_of(object),
                         namespace_of(object), labels_of(object), object.at("metadata.creationTimestamp"),
                         sampled_ms_ != 0 ? rfc3339(sampled_ms_ / 1000) : std::string(),
                         cat(window_ms / 1000, fraction, "s"), name, content);
    }

    const Call &call_;
    const int64_t sampled_ms_;
    const Value stats_;
    const int64_t interval_ms_;
    const Value earlier_;
    const int64_t uptime_ms_;
    const bool is_top_;
};

class MetricsQuery {
  public:
    explicit MetricsQuery(Call &call)
        : call_(call), kind_(call.resource->namespaced ? Kind::Pod : Kind::Node) {}

    Failure sample(TaskGroup &group) {
        if (call_.name.empty()) {
            K32_TRY(selector_.parse(*call_.resource, call_.q("labelSelector"), call_.q("fieldSelector")));
        }
        for (const Value &object : call_.cluster.list(kind_, call_.ns)) {
            const std::shared_ptr<NodeTraffic> node = ready_node_of(object);
            if (node != nullptr && !sampled_.contains(node->name)) {
                sampled_.push(node->name);
                group.spawn(refresh_sample(call_.cluster, node));
            }
        }
        return {};
    }

    Value rows() const {
        Value found = Value::array();
        for (const Value &object : call_.cluster.list(kind_, call_.ns)) {
            const std::shared_ptr<NodeTraffic> node = ready_node_of(object);
            if (node != nullptr && node->stats) {
                const MetricsRow sample(call_, *node);
                Value row = kind_ == Kind::Pod ? sample.of_pod(object) : sample.of_node(object);
                if (row && selector_.matches(row)) {
                    found.push(std::move(row));
                }
            }
        }
        return found;
    }

  private:
    // nullptr also if another object was requested.
    std::shared_ptr<NodeTraffic> ready_node_of(const Value &object) const {
        const std::string_view name = kind_ == Kind::Pod ? node_of(object) : name_of(object);
        const bool is_requested = call_.name.empty() || call_.name == name_of(object);
        return is_requested && is_true(call_.cluster.get(Kind::Node, name), "Ready")
                   ? call_.cluster.forwarding->traffic_of(name)
                   : nullptr;
    }

    Call &call_;
    const Kind kind_;
    Selector selector_;
    Value sampled_;
};

} // namespace

async::Task<Answer> resource_metrics(Call &call) {
    MetricsQuery query(call);
    TaskGroup samples(call.cluster.loop);
    K32_CO_TRY(query.sample(samples));
    co_await samples.all();
    Value rows = query.rows();
    if (!call.name.empty()) {
        co_return rows ? answer(call, 200, rows.item(0)) : not_found(*call.resource, call.name);
    }
    const Value metadata = make_json("{resourceVersion:$}", cat(call.cluster.store.revision()));
    Answer sent = co_await answer_list(call, std::move(rows), metadata);
    co_return sent;
}

} // namespace kube32::api
