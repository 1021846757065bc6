#include "kube32/controllers/placer.hpp"

#include "kube32/api/formats/checkpoints.hpp"
#include "kube32/controllers/fit.hpp"
#include "kube32/controllers/node_queries.hpp"

#include <algorithm>

namespace kube32::controllers {

using namespace api;

namespace {

// Longer than two other nodes may take to time out.
constexpr uint64_t refusal_ms = 150'000;
// For facts that change by themselves: a node's lack of memory, the contents of a snapshot.
constexpr uint64_t transient_ms = 30'000;

} // namespace

Placer::Placer(Cluster &cluster) : cluster_(cluster) {
    cluster.subscribe(Kind::Pod, *this);
    cluster.subscribe(Kind::Lease, *this); // renewals come every few seconds, also in an idle cluster
}

void Placer::changed(Kind kind, const Value &old, const Value &now) {
    if (kind == Kind::Lease) {
        // A snapshot's footprint shares the text of its Checkpoint, and would keep that in memory.
        for (Member &notes : notes_.edit_each()) {
            if (!is_current(notes["snapshot"])) {
                notes.erase("snapshot");
            }
        }
    } else if (!now) {
        notes_.erase(key_of(old));
    } else if (restore_from(now) && has_started(now)) {
        notes_.edit(key_of(now)).erase("refusals");
    }
}

bool Placer::is_current(const Value &note) const {
    return int64_t(cluster_.loop.now_ms()) < note["until"].integer();
}

Failure Placer::footprint(NodeQueries &queries, const Value &pod, Value &into) {
    if (const Value checkpoint = awaited_checkpoint(cluster_, pod); checkpoint || node_of(pod).empty()) {
        into = checkpoint.at("status.footprint");
        return {};
    }
    K32_TRY(query_footprint(queries, pod, into));
    if (const Value &note = notes_[key_of(pod)]["snapshot"]; is_current(note)) {
        for (const Member &field : note["footprint"]) {
            into.set_default(field.key(), field);
        }
        // Tables never shrink, and a node may report only their initial size.
        into.set("tableElements",
                 std::max(note.at("footprint.tableElements").integer(), into["tableElements"].integer()));
    }
    return {};
}

void Placer::note_snapshot(const Value &pod, const Value &footprint) {
    notes_.edit(key_of(pod))
        .set("snapshot",
             make_json("{footprint:$,until:$}", footprint, cluster_.loop.now_ms() + transient_ms));
}

void Placer::note_refusal(const Value &pod, std::string_view why, bool is_transient) {
    notes_.edit(key_of(pod))
        .edit("refusals")
        .set(node_of(pod), make_json("{why:[$],until:$}", why,
                                     cluster_.loop.now_ms() + (is_transient ? transient_ms : refusal_ms)));
}

// The pods that are booked on the node or bound to it, and that its answer may not include yet.
Value Placer::incoming(std::string_view node, const Value &besides, const Value &capacity) const {
    Value found;
    for (const Value &pod : cluster_.list(Kind::Pod)) {
        const std::string key = key_of(pod);
        const bool is_bound = node_of(pod) == node;
        if (uid_of(pod) == uid_of(besides) || !(is_bound || bookings[key].contains(node))) {
            continue;
        }
        const Value checkpoint = is_finished(pod) ? Value() : awaited_checkpoint(cluster_, pod);
        const bool runs = pod.at("status.containerStatuses").item(0)["state"].has("running");
        if (checkpoint || (notes_.has(key) && held_by(pod, capacity) == 0 && (!is_bound || runs))) {
            found.push(make_json("{pod:$,footprint:$}", pod,
                                 (checkpoint ? checkpoint["status"] : notes_[key])["footprint"]));
        }
    }
    return found;
}

Failure Placer::survey(NodeQueries &queries, Choice &choice, const Value &footprint, std::string_view node) {
    Value capacity;
    K32_TRY(query_capacity(queries, choice.nodes[node], capacity));
    choice.unfit.set_or_erase(
        node, obstacles(choice.pod, footprint, capacity, incoming(node, choice.pod, capacity)));
    return {};
}

Failure Placer::pick(NodeQueries &queries, Choice &choice, const Value &footprint) {
    Value &notes = notes_.edit(key_of(choice.pod));
    notes.set("footprint", make_json("{memoryBytes:$,memoryMaxPages:?}", footprint["memoryBytes"].integer(),
                                     footprint["memoryMaxPages"].integer()));
    for (const Member &refusal : notes["refusals"]) {
        if (is_current(refusal)) {
            choice.unfit.set(refusal.key(), refusal["why"]);
        }
    }
    while (choice.choose()) {
        K32_TRY(survey(queries, choice, footprint, choice.node));
        if (!choice.unfit.has(choice.node)) {
            break;
        }
    }
    return {};
}

Failure Placer::elsewhere(NodeQueries &queries, const Value &pod, std::string &node, std::string *reason) {
    Choice choice(cluster_, pod);
    if (choice.choose()) {
        Value needed;
        K32_TRY(footprint(queries, pod, needed));
        K32_TRY(pick(queries, choice, needed));
    }
    node = choice.node;
    if (reason != nullptr) {
        *reason = choice.reason;
    }
    return {};
}

} // namespace kube32::controllers
