// Gives each namespace its ServiceAccount, and empties a namespace that is being deleted.
// As in Kubernetes, pods go first, and conditions say what the namespace waits for. Devices go with them.
#include "kube32/api/formats/devices.hpp"
#include "kube32/controllers/controller.hpp"
#include "kube32/controllers/workloads.hpp"
#include "kube32/generated/api_workloads.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::controllers {

using namespace api;

namespace {

bool is_namespace_content(const Resource &resource) {
    return resource.storage == Storage::stored && resource.namespaced;
}

// What is left in a namespace.
struct RemainingContent {
    Value resources, finalizers; // counts by name
    Value errors;
    Failure failure;
};

void count_one(Value &counts, Arg name) {
    counts.set(name, counts[name].integer() + 1);
}

std::string counts_text(const Value &counts, const Text<2> &text) {
    Value parts;
    for (const Member &count : counts) {
        parts.push(say(text, count.key(), count.str()));
    }
    parts.sort();
    return join(parts, ", ");
}

void set_namespace_conditions(Value &conditions, const RemainingContent &left) {
    namespace remaining = text::namespace_remaining;
    Value causes = make_json("{NamespaceContentRemaining:$,NamespaceFinalizersRemaining:$}",
                             counts_text(left.resources, remaining::resources),
                             counts_text(left.finalizers, remaining::finalizers));
    if (left.errors) {
        causes.set("NamespaceDeletionContentFailure",
                   say(remaining::failures, left.errors.size(), cat("[", join(left.errors, ", "), "]")));
    }
    for (const NamespaceCondition &each : namespace_conditions) {
        if (const Value &why = causes[each.type]) {
            set_condition(conditions, each.type, "True", each.if_true.reason, say(each.if_true.message, why));
        } else {
            set_condition(conditions, each.type, "False", each.if_false.reason, each.if_false.message);
        }
    }
}

class NamespaceController final : public Controller {
  public:
    explicit NamespaceController(Cluster &in) : Controller(in) {
        for (const Resource &resource : resources()) {
            if (is_namespace_content(resource)) {
                cluster.subscribe(resource.id, *this);
            }
        }
        watch(Kind::Namespace);
    }

    void changed(Kind kind, const Value &old, const Value &now) override {
        const Value &object = now ? now : old;
        if (kind == Kind::Namespace) {
            add(name_of(object));
        } else if (!now || is_deleting(now)) {
            add(namespace_of(object));
        }
    }

    Failure reconcile(std::string_view name) override {
        Value object = cluster.get(Kind::Namespace, name);
        if (!is_deleting(object)) {
            return object ? provide_account(name) : Failure();
        }
        if (!object.at("spec.finalizers").contains(names::finalizer_namespace)) {
            return {};
        }
        RemainingContent left;
        if (delete_next(name, left)) {
            add(name);
            return {};
        }
        const bool is_empty = !left.resources && !left.errors;
        if (!is_empty || object.at("status.conditions")) {
            set_namespace_conditions(object.edit_at("status.conditions"), left);
            K32_TRY(cluster.update(object, "status", &object));
        }
        if (!is_empty) {
            return std::move(left.failure);
        }
        object.edit_at("spec.finalizers").remove(names::finalizer_namespace);
        return cluster.update(object, "finalize");
    }

  private:
    Failure provide_account(std::string_view ns) {
        if (cluster.get(Kind::ServiceAccount, ns, names::service_account)) {
            return {};
        }
        return cluster.create(Kind::ServiceAccount,
                              make_json("{metadata:{name:$,namespace:$}}", names::service_account, ns));
    }

    // Deletes one object. If none is left to delete, `left` has those that are still terminating.
    bool delete_next(std::string_view ns, RemainingContent &left) {
        const bool has_pods = cluster.count(Kind::Pod, ns) != 0;
        for (const Resource &resource : resources()) {
            const bool goes_first = resource.id == Kind::Pod || resource.id == Kind::Device;
            if (!is_namespace_content(resource) || (has_pods && !goes_first)) {
                continue;
            }
            for (const Value &object : cluster.list(resource.id, ns)) {
                if (!is_deleting(object) && !devices::is_own_driver(object)) {
                    left.failure = cluster.remove(object, {.propagation = "Background"});
                    if (!left.failure) {
                        return true;
                    }
                    left.errors.push(left.failure.message());
                    break;
                }
                count_one(left.resources, cat(resource.plural, ".", resource.group));
                for (const Value &finalizer : object.at("metadata.finalizers")) {
                    count_one(left.finalizers, finalizer);
                }
            }
        }
        return false;
    }
};

} // namespace

void add_namespace_controller(Cluster &cluster) {
    cluster.add<NamespaceController>(cluster);
}

} // namespace kube32::controllers
