// Renewals, and what a gap between them means.
#include "lease.hpp"

#include "log.hpp"

#include "kube32/base/node_log.hpp"
#include "kube32/base/words.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages_backup.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/json/text.hpp"
#include "kube32/platform/steady_cluster.hpp"
#include "kube32/platform/system.hpp"

#include <algorithm>

namespace kube32::kubelet {

namespace {

constexpr uint32_t renewal_retry_ms = 1000;
constexpr uint64_t lease_look_ms = 500;
constexpr uint64_t overdue_ms = (limits::node_fence_ms + limits::node_lost_ms) / 2;

} // namespace

uint64_t Lease::renewed_ms() const {
    return platform::is_cluster_steady && renewed_ms_ != 0 ? platform::boot_ms() : renewed_ms_;
}

uint64_t Lease::age_ms() const {
    return platform::boot_ms() - renewed_ms();
}

bool Lease::is_fresh() const {
    return renewed_ms_ != 0 && age_ms() < limits::node_fence_ms;
}

// The control plane notices a renewal only if it changes the Lease, so a node without a clock writes its
// uptime.
std::string Lease::object() const {
    const uint64_t unix_us = platform::unix_us();
    JsonText text;
    text.json.begin_object();
    text.put("apiVersion", "coordination.k8s.io/v1");
    text.put("kind", "Lease");
    text.begin("metadata");
    text.put("name", node_);
    text.put("namespace", names::lease_namespace);
    text.json.end_object();
    text.begin("spec");
    text.put("holderIdentity", node_);
    text.json.name("leaseDurationSeconds");
    text.json.number(uint64_t(limits::node_lease_duration_s));
    text.put("renewTime", time_text(unix_us != 0 ? unix_us : platform::boot_ms() * 1000, true));
    text.json.end_object();
    text.json.end_object();
    return text.take();
}

async::Task<bool> Lease::write() {
    constexpr std::string_view group = "coordination.k8s.io/v1";
    const std::string lease = object();
    client::Answer answer =
        co_await api_.tell("PUT", client::path_of(group, names::lease_namespace, "leases", node_),
                           client::json_type, lease, client::Api::Lane::lease);
    if (answer.is(404)) {
        answer = co_await api_.tell("POST", client::path_of(group, names::lease_namespace, "leases", ""),
                                    client::json_type, lease, client::Api::Lane::lease);
    }
    report(answer);
    co_return answer.ok();
}

// Logs each new cause of failure, and the end of the failures.
void Lease::report(const client::Answer &answer) {
    const std::string_view cause = answer.ok() ? std::string_view() : answer.explained();
    if (cause != cause_) {
        cause_ = cause;
        node_log::print(answer.ok() ? words(text::backup::lease_renewed, node_)
                                    : words(text::backup::lease_failed, node_, cause_));
    }
}

async::Task<bool> Lease::renew() {
    const uint64_t sent_ms = platform::boot_ms();
    // The response has a shorter timeout. This one leaves time for a handshake with a slow peer.
    const auto written = co_await async::within(loop_, limits::node_fence_ms, write());
    if (!written) {
        report(client::Answer());
    }
    if (!written || !*written) {
        co_return false;
    }
    const uint64_t gap_ms = renewed_ms_ == 0 ? 0 : sent_ms - renewed_ms_;
    if (gap_ms >= platform::tolerated_silence(limits::node_fence_ms)) {
        // The node stood still, so its pods may be elsewhere by now.
        listener_.stale(gap_ms >= overdue_ms);
    }
    renewed_ms_ = sent_ms;
    first.set();
    if (is_fresh()) {
        listener_.renewed();
    }
    co_return true;
}

async::Task<void> Lease::keep() {
    bool was_renewed = true;
    while (true) {
        const bool is_renewed = co_await renew();
        // If other requests have taken the half-open connections, the renewal succeeds on a new one.
        const bool has_stalled = api_.has_stalled_request();
        if (!is_renewed || has_stalled) {
            api_.renew();
        }
        if (is_renewed && (!was_renewed || has_stalled)) {
            listener_.recovered();
        }
        was_renewed = is_renewed;
        // The period includes the wait for the response, so slow responses do not make the Lease stale.
        const uint64_t period_ms = platform::stretched(limits::node_lease_renew_ms);
        co_await loop_.sleep(is_renewed ? uint32_t(period_ms - std::min(age_ms(), period_ms))
                                        : renewal_retry_ms);
    }
}

async::Task<void> Lease::watch() {
    co_await first.wait();
    while (!platform::is_cluster_steady) {
        const uint64_t left_ms = limits::node_fence_ms - std::min(age_ms(), limits::node_fence_ms);
        co_await loop_.sleep(uint32_t(std::max(left_ms, lease_look_ms)));
        if (!is_fresh()) {
            listener_.stale(age_ms() >= overdue_ms);
        }
    }
}

} // namespace kube32::kubelet
