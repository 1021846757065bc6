// Limits and bookkeeping of forwarded requests, and the routes of their handlers.
#include "forwarding.hpp"

#include "../computed/views.hpp"
#include "workload_handlers.hpp"

#include "kube32/api/formats/checkpoints.hpp"
#include "kube32/api/workloads.hpp"
#include "kube32/generated/messages_workloads.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::api {

void serve_workloads(Cluster &cluster) {
    cluster.forwarding = &cluster.add<Forwarding>(cluster);
    cluster.views = &cluster.add<Views>(cluster);
    cluster.serve("modules/data", module_data);
    cluster.serve("pods/log", pod_log);
    cluster.serve("pods/proxy", pod_proxy);
    cluster.serve("nodes/proxy", node_proxy);
    cluster.serve("services/proxy", service_proxy);
    cluster.serve("deployments/scale", deployment_scale);
    cluster.serve("topics", publish_event);
    cluster.serve("NodeMetrics", resource_metrics);
    cluster.serve("PodMetrics", resource_metrics);
    cluster.serve("devices/readings", device_readings);
    cluster.serve("/metrics/devices", device_metrics);
}

Forwarding::Forwarding(Cluster &cluster) : cluster_(cluster), slot_queue_(cluster.loop) {
    for (const Kind kind : {Kind::Checkpoint, Kind::Node, Kind::Service, Kind::Pod}) {
        cluster.subscribe(kind, *this);
    }
}

void Forwarding::changed(Kind kind, const Value &old, const Value &now) {
    if (kind == Kind::Pod) {
        listeners = Value();
    }
    if (kind == Kind::Checkpoint && is_open(old) && !is_open(now) &&
        cluster_.get(Kind::Pod, pod_key_of(old))) {
        moved_until_.set(pod_key_of(old), cluster_.loop.now_ms() + limits::proxy_hold_ms);
    } else if (kind == Kind::Pod && !now) {
        moved_until_.erase(key_of(old));
    } else if (kind == Kind::Service && !now) {
        turns.erase(key_of(old));
    } else if (kind == Kind::Node && !now) {
        traffic_of(name_of(old));
        traffic_.pop_back();
    }
}

bool Forwarding::has_just_moved(Arg pod_key) const {
    return uint64_t(moved_until_[pod_key].integer()) > cluster_.loop.now_ms();
}

// Leaves it last in the list.
std::shared_ptr<NodeTraffic> Forwarding::traffic_of(std::string_view node) {
    for (auto &traffic : traffic_) {
        if (traffic->name == node) {
            traffic.swap(traffic_.back());
            return traffic_.back();
        }
    }
    return traffic_.emplace_back(std::make_shared<NodeTraffic>(cluster_.loop, node));
}

async::Task<Failure> Forwarding::take_slot(std::string_view node, CountedUse &slot) {
    if (node == cluster_.own_node) {
        co_return Failure();
    }
    const uint64_t end_ms = cluster_.loop.now_ms() + limits::proxy_hold_ms;
    const async::Turn::Taken first_in_line = co_await slot_queue_.take();
    while (!slot.take(forwarded_, limits::cluster_proxy_requests)) {
        if (cluster_.loop.now_ms() >= end_ms) {
            co_return not_delivered(
                unavailable(say(text::workloads::proxy_busy, limits::cluster_proxy_requests), 1));
        }
        co_await cluster_.loop.sleep(10);
    }
    co_return Failure();
}

async::Task<void> TaskGroup::run(async::Task<void> task) {
    running_++;
    idle_.clear();
    co_await task;
    if (--running_ == 0) {
        idle_.set();
    }
}

Failure not_delivered(Failure failure) {
    return std::move(failure).with_header(names::header_not_delivered, "true");
}

async::Task<bool> copy_body(KubeletStream &from, net::Exchange &to, uint64_t &bytes) {
    uint8_t piece[1400];
    for (bool is_taken = true; is_taken;) {
        const int32_t got = co_await from.read(piece);
        if (got <= 0) {
            co_return got == 0;
        }
        bytes += uint64_t(got);
        is_taken = co_await to.write(Bytes(piece, size_t(got)));
    }
    co_return false;
}

} // namespace kube32::api
