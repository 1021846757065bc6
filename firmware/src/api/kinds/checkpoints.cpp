// Rules of Checkpoint, with those of the migration protocol that its phases stand for
// (docs/internals/moves.md).
#include "kinds.hpp"

#include "kube32/api/formats/checkpoints.hpp"

namespace kube32::api {
namespace {

void default_checkpoint(Value &checkpoint) {
    fill(checkpoint.edit("spec"), "action", "Save");
    checkpoint.edit("status").set_default("phase", "Pending");
}

// A move that is deleted stays until it is undone.
Failure complete_checkpoint(Call &, Value &checkpoint) {
    if (checkpoint.is("spec.action", "Move")) {
        ensure_item(checkpoint, "metadata.finalizers", names::finalizer_checkpoint);
    }
    return {};
}

// A phase never goes back, and a move does not end while its pod waits for the state.
Failure check_phase(Call &call, const Value &old, Value &checkpoint) {
    const std::string_view before = phase_of(old), after = phase_of(checkpoint);
    if (before == after) {
        return {};
    }
    const Value steps = Value::wrap(admission::checkpoint_steps);
    const bool is_final = before == "Saved" && !old.is("spec.action", "Move");
    if (is_final || steps[after].integer() <= steps[before].integer()) {
        return conflict(*call.resource, name_of(old), say(text::answers::phase_back, before, after));
    }
    const Value pod = call.cluster.get(Kind::Pod, namespace_of(old), old.str("spec.podName"));
    if (is_over(checkpoint) && pod && awaits(pod, old)) {
        return conflict(*call.resource, name_of(old), say(text::answers::pod_on_its_way, name_of(pod)));
    }
    return {};
}

void check_checkpoint_spec(const Cursor &spec) {
    spec["podName"].check_if_set(syntax::subdomain);
    spec["containerName"].check_if_set(syntax::label);
    const Cursor target = spec["target"], node = target["nodeName"], selector = target["nodeSelector"];
    node.check_if_set(syntax::subdomain);
    check_labels(selector);
    if (*node && *selector) {
        target.invalid(text::failures::target_both);
    }
    if (spec->is("action", "Save") && (*node || *selector)) {
        target.forbidden(validation::target_for_move);
    }
    if (!spec->is("action", "Move")) {
        spec["cancel"].check_unset(validation::target_for_move);
    }
}

// The controller may already be at work: a move can be cancelled, and nothing else changes.
void check_checkpoint_update(const Cursor &spec, const Value &old) {
    const Cursor cancel = spec["cancel"];
    const Value &was_cancelled = old.at("spec.cancel");
    if (was_cancelled && !*cancel) {
        cancel.forbidden(validation::cancel_final);
    } else if (*cancel && !was_cancelled && is_over(old)) {
        cancel.forbidden(validation::cancel_late);
    } else if (without(old["spec"], "cancel") != without(*spec, "cancel")) {
        spec.forbidden(validation::checkpoint_fixed);
    }
}

void check_checkpoint(const Cursor &checkpoint, const Value &old) {
    const Cursor annotations = checkpoint["metadata.annotations"], spec = checkpoint["spec"];
    annotations.entry(names::ann_keep).check_one_of("true false");
    check_checkpoint_spec(spec);
    if (old) {
        check_checkpoint_update(spec, old);
    }
    // kube32.io/may-wait records that the disruption budgets were checked, so no client may set it.
    const Cursor mark = annotations.entry(names::ann_may_wait);
    if (*mark != annotation(old, names::ann_may_wait) || may_wait(*checkpoint) != may_wait(old)) {
        mark.forbidden(validation::server_owned);
    }
}

} // namespace

void protect_awaited(const Cluster &cluster, Value &checkpoint) {
    if (!has_data(checkpoint)) {
        return;
    }
    for (const Value &pod : cluster.list(Kind::Pod, namespace_of(checkpoint))) {
        if (awaits(pod, checkpoint)) {
            ensure_item(checkpoint, "metadata.finalizers", names::finalizer_checkpoint);
        }
    }
}

const Strategy checkpoint_strategy{.set_defaults = default_checkpoint,
                                   .complete = complete_checkpoint,
                                   .prepare_update = check_phase,
                                   .check = check_checkpoint};

} // namespace kube32::api
