#include "kube32/controllers/checkpoint/snapshot.hpp"

#include "kube32/api/nodes/kubelets.hpp"
#include "kube32/api/subresources/checkpoint_data.hpp"
#include "kube32/controllers/checkpoint/failure.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_causes.hpp"
#include "kube32/generated/messages_migration.hpp"

#include <algorithm>

namespace kube32::controllers {

using namespace api;

namespace {

constexpr size_t refusal_bytes = 8192;

Failure no_snapshot(uint32_t code, std::string_view node, Arg why) {
    return Failure(code, say(text::failures::snapshot, node, why));
}

Failure kubelet_refusal(std::string_view node, uint32_t status, const Value &body) {
    const bool is_reason =
        body.is("cause", text::causes::state_too_large) || body.is("cause", text::causes::out_of_memory);
    const std::string_view reason = is_reason ? body.str("cause") : std::string_view();
    Value blockers;
    for (const Value &blocker : body["blockers"]) {
        blockers.push(blocker.str());
    }
    if (blockers && (status == 409 || status == 504)) {
        // It may have just arrived, or its node has restarted, and it runs in a moment.
        const bool is_starting = body.is("cause", text::causes::not_running);
        const uint32_t timeout = body.is("cause", text::causes::outbound_call) ? step::calling : step::busy;
        const uint32_t code = status == 504 ? timeout : is_starting ? step::no_answer : step::failed;
        return blocked(blockers, code).with_reason(reason);
    }
    const Value &why = body[body["message"] ? "message" : "reason"];
    const uint32_t code = status == 404                                ? step::no_such_pod
                          : status >= 500 || body.is("reason", "Held") ? step::no_answer
                                                                       : step::failed;
    return no_snapshot(code, node, why ? cat(why) : cat("HTTP ", status)).with_reason(reason);
}

Failure storing_failure(std::string_view node, const Failure &failure, bool has_stalled) {
    if (failure.code() == 400) {
        return no_snapshot(step::no_answer, node,
                           has_stalled ? text::migration::no_answer : text::migration::closed);
    }
    // A lack of memory or storage here does not stop a migration either.
    const bool is_full = failure.code() == 413 || is_temporary(failure);
    return Failure(is_full ? step::no_space : step::failed, say(text::failures::store, failure.message()))
        .with_reason(text::causes::not_stored);
}

// A node that misses this reconciles by itself, but upstream's firmware does not.
async::Task<void> notify_until_heard(Cluster &cluster, Value pod, std::string source) {
    const std::string target = container_path("thaw", pod);
    co_await cluster.loop.turn_of_others();
    for (uint32_t pause_ms = 500;; pause_ms = std::min<uint32_t>(2 * pause_ms, 15'000)) {
        const KubeletAnswer answer = co_await cluster.kubelets->ask(source, "POST", target, 10'000);
        if (answer.status < 500 || node_of(pod) != source ||
            !cluster.get(Kind::Pod, key_of(pod)).is("metadata.uid", uid_of(pod))) {
            co_return;
        }
        co_await cluster.loop.sleep(pause_ms);
    }
}

} // namespace

async::Task<Failure> store_snapshot(Cluster &cluster, Value checkpoint, std::string target,
                                    uint32_t wait_ms) {
    const std::string node(checkpoint.str("status.nodeName"));
    const net::Client::Request request{.method = "POST", .target = target};
    const uint64_t deadline_ms = cluster.loop.now_ms() + wait_ms;
    KubeletStream stream;
    while (true) {
        stream.answer_ms = uint32_t(limits::pod_freeze_timeout_ms + limits::snapshot_read_stall_ms);
        const Failure failure = co_await cluster.kubelets->request(node, request, stream);
        if (failure) {
            co_return no_snapshot(failure.code() == 404 ? step::failed : step::no_answer, node,
                                  failure.code() == 504 ? text::migration::no_answer.text
                                                        : failure.message());
        }
        stream.answer_ms = uint32_t(limits::snapshot_read_stall_ms);
        if (stream.status() != 200) {
            const Value body = co_await stream.read_json(refusal_bytes);
            co_return kubelet_refusal(node, stream.status(), body);
        }
        const auto stored =
            co_await async::within(cluster.loop, limits::move_timeout_ms,
                                   receive_snapshot(cluster, checkpoint, stream, stream.head().body.length));
        if (!stored) {
            co_return no_snapshot(step::no_answer, node, text::migration::no_answer);
        }
        if (!*stored) {
            co_return Failure();
        }
        if (!stored->headers().has("Retry-After") || cluster.loop.now_ms() >= deadline_ms) {
            co_return storing_failure(node, *stored, stream.has_stalled);
        }
        stream.close();
        co_await cluster.loop.sleep(1000);
    }
}

void notify_source(Cluster &cluster, const Value &pod, std::string_view source) {
    cluster.tasks.spawn(notify_until_heard(cluster, pod, std::string(source)));
}

} // namespace kube32::controllers
