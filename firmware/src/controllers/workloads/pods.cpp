// Pods as their controllers see them, and the order in which surplus ones are deleted.
#include "pods.hpp"

#include "kube32/api/formats/checkpoints.hpp"
#include "kube32/formats/times.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"

#include <array>

namespace kube32::controllers {

namespace {

bool failed_to_restore(const Value &pod) {
    for (const Value &status : pod.at("status.containerStatuses")) {
        if (status.is("state.terminated.reason", text::reasons::restore_error)) {
            return true;
        }
    }
    return false;
}

using DeletionRank = std::array<int64_t, 6>;

DeletionRank deletion_rank(const OwnedPod &pod, const PodList &related) {
    const Value object = pod.object();
    const Value &phase = object.at("status.phase");
    const int progress = !phase || phase == "Pending" ? 0 : phase == "Unknown" ? 1 : 2;
    const int64_t cost =
        parse_integer(annotation(object, "controller.kubernetes.io/pod-deletion-cost").str()).value_or(0);
    int neighbours = 0;
    for (const OwnedPod *other : related) {
        neighbours += pod.node && other->node == pod.node;
    }
    const int64_t ready_s = unix_seconds(condition(object, "Ready").str("lastTransitionTime")).value_or(0);
    return {pod.is_held << 4 | bool(pod.node) << 3 | progress << 1 | int(pod.is_ready),
            cost == int32_t(cost) ? cost : 0,
            -neighbours,
            pod.is_ready ? -ready_s : 0,
            -restart_count(object),
            -pod.created_s};
}

} // namespace

OwnedPod::OwnedPod(const Value &pod, const char *hash_label, bool is_checkpointing)
    : name(pod.at("metadata.name")), uid(pod.at("metadata.uid")), node(pod.at("spec.nodeName")),
      hash(labels_of(pod)[hash_label]),
      created_s(unix_seconds(pod.str("metadata.creationTimestamp")).value_or(0)), object_(pod) {
    const bool awaits_restore = !restore_from(pod).is_null();
    is_terminating = is_deleting(pod);
    is_finished = api::is_finished(pod);
    has_succeeded = pod.is("status.phase", "Succeeded");
    is_ready = is_true(pod, "Ready");
    is_frozen = is_checkpointing || condition(pod, "Ready").is("reason", text::reasons::frozen);
    is_held = is_frozen || awaits_restore;
    is_active = !is_finished || (!has_succeeded && !is_terminating && awaits_restore &&
                                 (is_checkpointing || failed_to_restore(pod)));
}

OwnedPod::OwnedPod(OwnedPod &&) noexcept = default;
OwnedPod::~OwnedPod() = default;

bool OwnedPod::is_older_than(const OwnedPod &other) const {
    return created_s != other.created_s ? created_s < other.created_s : name.str() < other.name.str();
}

const OwnedPod &first_to_delete(const PodList &pods, const PodList &related) {
    const OwnedPod *first = nullptr;
    DeletionRank lowest{};
    for (const OwnedPod *pod : pods) {
        const DeletionRank rank = deletion_rank(*pod, related);
        if (first == nullptr || rank < lowest) {
            first = pod;
            lowest = rank;
        }
    }
    return *first;
}

Value container_statuses(const Value &pod) {
    Value all = pod.at("status.initContainerStatuses");
    for (const Value &status : pod.at("status.containerStatuses")) {
        all.push(status);
    }
    return all;
}

int restart_count(const Value &pod) {
    int64_t count = 0;
    for (const Value &status : container_statuses(pod)) {
        count += status["restartCount"].integer();
    }
    return int(std::clamp<int64_t>(count, 0, INT32_MAX));
}

int count_unscheduled(const PodList &pods) {
    int count = 0;
    for (const OwnedPod *pod : pods) {
        count += !pod->node;
    }
    return count;
}

bool may_create_more(const PodList &pods) {
    return count_unscheduled(pods) < int(limits::workload_waiting_pods);
}

bool owner_selects(const Value &owner, const Value &pod) {
    const Value &selector = owner.at("spec.selector");
    return (selector["matchLabels"] || selector["matchExpressions"]) && selects(selector, labels_of(pod));
}

bool is_namespace_closing(const Failure &failure) {
    return failure && failure.status().at("details.causes").find("reason", "NamespaceTerminating");
}

} // namespace kube32::controllers
