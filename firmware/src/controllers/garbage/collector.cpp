// The garbage collector: deletes objects whose owners are gone, and carries out Foreground and Orphan
// deletions. Keys are KIND/NAMESPACE/NAME, or KIND/NAME.
#include "kube32/api/formats/devices.hpp"
#include "kube32/controllers/controller.hpp"
#include "kube32/controllers/finalizers.hpp"
#include "kube32/controllers/workloads.hpp"
#include "kube32/generated/events.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::controllers {

using namespace api;

namespace {

const Value &owners_of(const Value &object) {
    return object.at("metadata.ownerReferences");
}

bool waits_for_dependents(const Value &object) {
    return is_deleting(object) && has_finalizer(object, names::finalizer_foreground);
}

bool orphans_dependents(const Value &object) {
    return is_deleting(object) && has_finalizer(object, names::finalizer_orphan);
}

// nullptr if the owner's kind is not served: then nobody knows whether it exists.
const Resource *owner_resource(const Value &reference) {
    const Resource *resource = find_kind(reference.str("kind"));
    const std::string_view version = reference.str("apiVersion");
    const bool is_served = resource != nullptr && resource->verbs.has("get") &&
                           resource->group == (contains(version, "/") ? before_first(version, '/') : "");
    return is_served ? resource : nullptr;
}

class GarbageCollector final : public Controller {
  public:
    explicit GarbageCollector(Cluster &in) : Controller(in) {
        for (const Resource &resource : resources()) {
            if (resource.storage == Storage::stored && resource.id != Kind::Event) {
                watch(resource.id);
            }
        }
    }

    void changed(Kind kind, const Value &old, const Value &now) override {
        const std::string key = cat(resource_of(kind).kind, "/", key_of(now ? now : old));
        const bool has_other_owners = owners_of(old) != owners_of(now);
        if (has_other_owners) {
            std::string uids;
            for (const Value &reference : owners_of(now)) {
                uids += reference.str("uid");
            }
            owner_uids_.set_or_erase(key, uids);
            for (const Value &reference : owners_of(old)) { // it may wait for this object
                if (const Resource *resource = owner_resource(reference)) {
                    add(resource->namespaced
                            ? cat(resource->kind, "/", namespace_of(old), "/", reference["name"])
                            : cat(resource->kind, "/", reference["name"]));
                }
            }
        }
        if (old && (uid_of(old) != uid_of(now) || waits_for_dependents(now))) {
            for (const Value &dependent : dependents_of(old)) {
                add(dependent);
            }
        }
        if (now && (has_other_owners || is_deleting(now))) {
            add(key);
        }
    }

    Failure reconcile(std::string_view key) override {
        const Value object = object_at(key);
        if (!is_deleting(object)) {
            return collect(object);
        }
        const bool orphans = orphans_dependents(object);
        if (!orphans && !waits_for_dependents(object)) {
            return {};
        }
        for (const Value &dependent_key : dependents_of(object)) {
            const Value dependent = object_at(dependent_key.str());
            const Value &reference = owners_of(dependent).find("uid", uid_of(object));
            if (orphans && reference) {
                Value others = owners_of(dependent);
                others.remove(reference);
                add(key);
                return set_owners(dependent, others);
            }
            if (reference["blockOwnerDeletion"]) {
                return {};
            }
        }
        return remove_finalizer(cluster, object,
                                orphans ? names::finalizer_orphan : names::finalizer_foreground);
    }

  private:
    Value object_at(std::string_view key) const {
        const Kind kind = find_kind(consume_until(key, '/'))->id;
        return cluster.get(kind, key);
    }

    // An array of keys.
    Value dependents_of(const Value &owner) const {
        Value keys;
        for (const Member &dependent : owner_uids_) {
            if (contains(dependent.str(), uid_of(owner))) {
                keys.push(dependent.key());
            }
        }
        return keys;
    }

    Failure set_owners(Value object, const Value &references) {
        object.edit("metadata").set_or_erase("ownerReferences", references);
        return cluster.update(object);
    }

    void warn_of_namespace(const Value &object, const Value &reference) {
        cluster.event(object, names::event_component_garbage, events::OwnerRefInvalidNamespace,
                      cat("[", reference["apiVersion"], "/", reference["kind"],
                          ", namespace: ", namespace_of(object), ", name: ", reference["name"],
                          ", uid: ", reference["uid"], "]"),
                      namespace_of(object));
    }

    // Null if the owner is gone. A pod that has migrated is the same owner, with another uid.
    Value find_owner(const Resource &resource, const Value &object, const Value &reference) {
        if (resource.storage == Storage::computed) {
            cluster.refresh_computed(cluster);
        }
        Value owner = cluster.get(resource.id, namespace_of(object), reference.str("name"));
        const Value &uid = reference["uid"];
        if (uid == uid_of(owner) || (resource.id == Kind::Pod && former_uids(owner).contains(uid))) {
            return owner;
        }
        for (const Value &other : cluster.list(resource.id)) {
            if (uid == uid_of(other) && resource.namespaced && namespace_of(other) != namespace_of(object)) {
                warn_of_namespace(object, reference);
            }
        }
        return {};
    }

    // An object stays if one of its owners exists, and loses its references to the others.
    Failure collect(const Value &object) {
        Value remaining;
        bool is_awaited = false;
        for (const Value &reference : owners_of(object)) {
            const Resource *resource = owner_resource(reference);
            if (resource == nullptr) {
                return {};
            }
            if (resource->namespaced && namespace_of(object).empty()) {
                warn_of_namespace(object, reference);
                return {};
            }
            const Value owner = find_owner(*resource, object, reference);
            if (waits_for_dependents(owner)) {
                is_awaited = true;
            } else if (owner) {
                remaining.push(reference).set("uid", uid_of(owner));
            }
        }
        if (!owners_of(object) || remaining == owners_of(object)) {
            return {};
        }
        if (remaining) {
            return set_owners(object, remaining);
        }
        if (devices::is_own_driver(object)) {
            return {};
        }
        const char *propagation = "Background";
        if (is_awaited && dependents_of(object)) {
            K32_TRY(break_cycle(object));
            propagation = "Foreground";
        } else if (has_finalizer(object, names::finalizer_orphan)) {
            propagation = "Orphan";
        } else if (has_finalizer(object, names::finalizer_foreground)) {
            propagation = "Foreground";
        }
        return cluster.remove(object, {.propagation = propagation});
    }

    // Unblocks the owners of an object whose dependents may in turn wait for it.
    Failure break_cycle(const Value &object) {
        for (const Value &key : dependents_of(object)) {
            if (waits_for_dependents(object_at(key.str()))) {
                Value references = owners_of(object);
                for (Value &reference : references.edit_each()) {
                    reference.set("blockOwnerDeletion", false);
                }
                return set_owners(object, references);
            }
        }
        return {};
    }

    Value owner_uids_; // concatenated, by the key of each object that has owners
};

} // namespace

void add_garbage_collector(Cluster &cluster) {
    cluster.add<GarbageCollector>(cluster);
}

} // namespace kube32::controllers
