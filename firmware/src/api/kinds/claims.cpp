// Rules of PersistentVolumeClaim.
#include "kinds.hpp"

#include "kube32/formats/quantity.hpp"

namespace kube32::api {
namespace {

void default_claim(Value &claim) {
    fill(claim.edit("spec"), "volumeMode", "Filesystem");
    claim.edit("spec").set_default("storageClassName", names::storage_class);
    claim.edit("status").set_default("phase", "Pending");
}

Failure protect_claim(Call &, Value &claim) {
    ensure_item(claim, "metadata.finalizers", names::finalizer_pvc);
    return {};
}

// A claim that was created for a pod has no size and modes of its own yet: its manifest may come later.
bool is_implicit_claim(const Value &claim) {
    return !annotation(claim, names::ann_made_for).is_null();
}

// The part of a spec that an update of `old` must not change.
Value fixed_claim_spec(const Value &spec, const Value &old) {
    Value fixed = without(spec, is_implicit_claim(old) ? "accessModes resources" : "");
    if (!old.at("spec.volumeName")) {
        fixed.erase("volumeName");
    }
    if (!old["spec"].has("storageClassName")) {
        fixed.erase("storageClassName");
    }
    if (old.is("status.phase", "Bound")) {
        fixed.set_at("resources.requests", nullptr);
    }
    return fixed;
}

void check_claim_update(const Cursor &spec, const Value &old) {
    if (fixed_claim_spec(old["spec"], old) != fixed_claim_spec(*spec, old)) {
        spec.forbidden(validation::claim_fixed);
    }
    const Cursor asked = spec["resources.requests.storage"];
    const Value &held = old.at("status.capacity.storage");
    if (old.is("status.phase", "Bound") && !is_implicit_claim(old) && held &&
        Quantity::of(asked->str()) < Quantity::of(held.str())) {
        asked.check_unset(validation::claim_smaller);
    }
}

void check_claim(const Cursor &claim, const Value &old) {
    const Cursor spec = claim["spec"], modes = spec["accessModes"], resources = spec["resources"];
    if (!*modes) {
        modes.required(validation::access_mode_none);
    }
    for (const Value &mode : *modes) {
        modes.with(mode).check_one_of(admission::access_modes);
    }
    if (modes->contains("ReadWriteOncePod") && modes->size() > 1) {
        modes.forbidden(validation::access_mode_alone);
    }
    const Cursor storage = resources.entry("storage").with(resources->at("requests.storage"));
    storage.check_set();
    if (*storage && Quantity::of(storage->str()).to_int() <= 0) {
        storage.invalid(validation::greater_zero);
    }
    spec["storageClassName"].check_if_set(syntax::subdomain);
    spec["volumeMode"].check_one_of("Block Filesystem");
    check_selector(spec["selector"]);
    if (old) {
        check_claim_update(spec, old);
    } else if (spec->is("storageClassName", names::storage_class)) {
        // Whoever takes the empty volume for a copy may delete the original.
        spec["dataSource"].check_unset(validation::claim_source);
        spec["dataSourceRef"].check_unset(validation::claim_source);
    }
}

} // namespace

const Strategy claim_strategy{
    .answers_deleted = true, .set_defaults = default_claim, .complete = protect_claim, .check = check_claim};

} // namespace kube32::api
