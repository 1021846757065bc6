#include "kube32/api/formats/checkpoints.hpp"

#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::api {

std::string_view phase_of(const Value &checkpoint) {
    const std::string_view phase = checkpoint.str("status.phase");
    return phase.empty() ? "Pending" : phase;
}

std::string_view pod_name_of(const Value &checkpoint) {
    return checkpoint.str("spec.podName");
}

std::string pod_key_of(const Value &checkpoint) {
    return cat(namespace_of(checkpoint), "/", pod_name_of(checkpoint));
}

std::string_view trigger_of(const Value &checkpoint) {
    return labels_of(checkpoint)[names::label_trigger].str();
}

bool is_move(const Value &checkpoint) {
    return checkpoint.is("spec.action", "Move");
}

bool is_open(const Value &checkpoint) {
    return is_move(checkpoint) && !is_over(checkpoint);
}

bool is_over(const Value &checkpoint) {
    return WordList("Completed Failed").has(phase_of(checkpoint));
}

bool is_final(const Value &checkpoint) {
    return WordList("Saved Completed Failed").has(phase_of(checkpoint));
}

bool is_stored(const Value &checkpoint) {
    return is_move(checkpoint) && checkpoint.is("status.phase", "Saved");
}

bool is_cancelled(const Value &checkpoint) {
    return checkpoint.at("spec.cancel") || is_deleting(checkpoint);
}

bool is_import(const Value &checkpoint) {
    return trigger_of(checkpoint) == "import" && !is_move(checkpoint);
}

bool is_eviction(const Value &checkpoint) {
    return trigger_of(checkpoint) == "eviction";
}

bool is_periodic(const Value &checkpoint) {
    return trigger_of(checkpoint) == "periodic";
}

bool is_backup(const Value &checkpoint) {
    return checkpoint.is("status.phase", "Saved") && !is_periodic(checkpoint) && !is_move(checkpoint);
}

bool is_kept(const Value &checkpoint) {
    return is_marked(checkpoint, names::ann_keep);
}

bool may_wait(const Value &checkpoint) {
    return is_eviction(checkpoint) && is_marked(checkpoint, names::ann_may_wait);
}

bool was_drained(const Value &checkpoint) {
    return is_marked(checkpoint, names::ann_drained) && !is_cancelled(checkpoint);
}

bool has_failed_eviction(const Value &checkpoint) {
    return is_eviction(checkpoint) && checkpoint.is("status.phase", "Failed") && !is_cancelled(checkpoint);
}

bool has_data(const Value &checkpoint) {
    const Value &status = checkpoint["status"];
    return status.has("sizeBytes") && !status.has("dataGone");
}

bool is_marked(const Value &object, std::string_view name) {
    return annotation(object, name) == "true";
}

const Value &restore_from(const Value &pod) {
    return annotation(pod, names::ann_restore_from);
}

bool awaits(const Value &pod, const Value &checkpoint) {
    return restore_from(pod) == name_of(checkpoint) && !has_started(pod) && !is_deleting(pod);
}

bool is_unschedulable(const Value &pod) {
    return condition(pod, "PodScheduled").is("status", "False");
}

bool is_held_up(const Value &pod) {
    if (is_deleting(pod) || is_finished(pod) || is_unschedulable(pod)) {
        return false;
    }
    return condition(pod, "Ready").is("reason", text::reasons::frozen) || !restore_from(pod).is_null();
}

Value checkpoints_of(const Cluster &cluster, std::string_view pod_key) {
    Value found;
    const std::string_view ns = consume_until(pod_key, '/');
    for (const Value &checkpoint : cluster.list(Kind::Checkpoint, ns)) {
        if (checkpoint.is("spec.podName", pod_key)) {
            found.push(checkpoint);
        }
    }
    return found;
}

Value awaited_checkpoint(const Cluster &cluster, const Value &pod) {
    if (!restore_from(pod) || has_started(pod) || is_deleting(pod)) {
        return {};
    }
    return cluster.get(Kind::Checkpoint, namespace_of(pod), restore_from(pod).str());
}

Value latest_periodic(const Cluster &cluster, const Value &pod) {
    Value latest;
    int64_t highest = -1;
    for (const Value &checkpoint : checkpoints_of(cluster, key_of(pod))) {
        const int64_t order = checkpoint.at("status.order").integer(int64_t(version_of(checkpoint)));
        if (order > highest && is_periodic(checkpoint) && !is_deleting(checkpoint) &&
            checkpoint.is("status.phase", "Saved") && has_data(checkpoint)) {
            highest = order;
            latest = checkpoint;
        }
    }
    return latest;
}

Value unfinished_checkpoints(const Cluster &cluster, const Value &pod) {
    Value found;
    for (const Value &checkpoint : checkpoints_of(cluster, key_of(pod))) {
        if (!is_final(checkpoint) && !is_import(checkpoint)) {
            found.push(checkpoint);
        }
    }
    return found;
}

bool has_open_move(const Cluster &cluster, const Value &pod) {
    for (const Value &checkpoint : checkpoints_of(cluster, key_of(pod))) {
        if (is_open(checkpoint)) {
            return true;
        }
    }
    return false;
}

bool is_referenced(const Cluster &cluster, const Value &checkpoint) {
    for (const Value &pod : cluster.list(Kind::Pod, namespace_of(checkpoint))) {
        if (restore_from(pod) == name_of(checkpoint)) {
            return true;
        }
    }
    return false;
}

Value new_checkpoint(const Value &pod, std::string_view trigger, const Value &spec) {
    constexpr size_t name_chars = 50;
    Value checkpoint = make_json("{apiVersion:$,kind:'Checkpoint',metadata:{generateName:$,namespace:$,"
                                 "labels:{$:$}},spec:{podName:$}}",
                                 resource_of(Kind::Checkpoint).api_version,
                                 cat(first_chars(name_of(pod), name_chars), "-", trigger, "-"),
                                 namespace_of(pod), names::label_trigger, trigger, name_of(pod));
    checkpoint.edit("spec").update(spec);
    return checkpoint;
}

} // namespace kube32::api
