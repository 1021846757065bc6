// The DaemonSet controller: keeps a pod on every node that takes it. The scheduler binds these pods too.
#include "pods.hpp"

#include "kube32/api/formats/needs.hpp"
#include "kube32/api/formats/shares.hpp"
#include "kube32/api/template_hash.hpp"
#include "kube32/controllers/node_match.hpp"
#include "kube32/controllers/workloads.hpp"
#include "kube32/generated/api_workloads.hpp"
#include "kube32/generated/events.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::controllers {

namespace {

constexpr char daemon_hash_label[] = "controller-revision-hash";
constexpr char required_terms[] =
    "spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms";

// The template with the tolerations that Kubernetes adds for every DaemonSet.
Value daemon_template(const Value &daemon_set) {
    Value made = daemon_set.at("spec.template");
    Value &tolerations = made.edit_at("spec.tolerations");
    const char *const form = "{key:$,operator:'Exists',effect:$}";
    for (const std::string_view pair : WordList(daemon_tolerations)) {
        push_unique(tolerations, make_json(form, before_first(pair, ':'), after_last(pair, ':')));
    }
    if (made.at("spec.hostNetwork")) {
        push_unique(tolerations, make_json(form, names::taint_network_unavailable, "NoSchedule"));
    }
    return made;
}

// The node that the pod is on, or is meant for.
Value target_node(const OwnedPod &pod) {
    if (pod.node) {
        return pod.node;
    }
    const Value object = pod.object();
    for (const Value &term : object.at(required_terms)) {
        if (const Value &values = term["matchFields"].find("key", "metadata.name")["values"]) {
            return values.item(0);
        }
    }
    return {};
}

// A node and the DaemonSet's pods on it, oldest first.
struct DaemonNode {
    Value name;
    PodList pods;
    bool exists = false;
    bool is_wanted = false; // it should have a pod
    bool may_keep = false;  // NoSchedule taints do not remove a pod
};

struct DaemonPass {
    DaemonNode &node_named(const Value &name) {
        for (DaemonNode &node : nodes) {
            if (node.name == name) {
                return node;
            }
        }
        nodes.emplace_back().name = name;
        return nodes.back();
    }

    void add_node(const Value &object) {
        DaemonNode &node = node_named(object.at("metadata.name"));
        const Value &fixed = pod_template.at("spec.nodeName");
        const Value taints = untolerated_taints(object, pod_template);
        node.exists = true;
        node.may_keep = (!fixed || fixed == node.name) && !taints.find("effect", "NoExecute") &&
                        has_labels(labels_of(object), pod_template.at("spec.nodeSelector")) &&
                        matches_required_affinity(object, pod_template);
        node.is_wanted = node.may_keep && !taints;
        wanted += node.is_wanted;
    }

    void add_pod(const OwnedPod &pod) {
        PodList &pods = node_named(target_node(pod)).pods;
        pods.push_back(&pod);
        for (size_t at = pods.size() - 1; at > 0 && pod.is_older_than(*pods[at - 1]); at--) {
            std::swap(pods[at], pods[at - 1]);
        }
    }

    // The node's oldest pod of the current template, or of another one, that is active or terminating.
    const OwnedPod *oldest(const DaemonNode &node, bool is_current) const {
        for (const OwnedPod *pod : node.pods) {
            if ((pod->is_active || pod->is_terminating) && (pod->hash == hash) == is_current) {
                return pod;
            }
        }
        return nullptr;
    }

    Value pod_template;
    std::string hash;
    OwnedPods owned;
    std::vector<DaemonNode> nodes;
    int wanted = 0;
};

class DaemonSetController final : public WorkloadController {
  public:
    explicit DaemonSetController(Cluster &in)
        : WorkloadController(in, Kind::DaemonSet, names::event_component_daemonsets, daemon_hash_label) {
        cluster.subscribe(Kind::Node, *this);
        watch_pods_and_owners();
    }

    void changed(Kind kind, const Value &old, const Value &now) override {
        if (kind != Kind::Node) {
            WorkloadController::changed(kind, old, now);
        } else if (!old || !now || labels_of(old) != labels_of(now) || old["spec"] != now["spec"]) {
            add_all(Kind::DaemonSet);
        }
    }

  private:
    Failure sync() override {
        DaemonPass pass;
        K32_TRY(claim(pass.owned));
        if (has_written) {
            return {};
        }
        pass.pod_template = daemon_template(owner);
        pass.hash = template_hash(owner.at("spec.template"));
        for (const Value &node : cluster.list(Kind::Node)) {
            pass.add_node(node);
        }
        for (const OwnedPod &pod : pass.owned) {
            pass.add_pod(pod);
        }
        Failure failure = adjust_pods(pass);
        if (!has_written) {
            K32_TRY(write_status(status_of(pass)));
        }
        return failure;
    }

    // Deletes or creates one pod.
    Failure adjust_pods(const DaemonPass &pass) {
        const bool is_rolling = !owner.is("spec.updateStrategy.type", "OnDelete");
        const Value &pace = owner.at("spec.updateStrategy.rollingUpdate");
        const int64_t surge =
            is_rolling ? resolve_share(pace["maxSurge"], std::max(pass.wanted, 1), true) : 0;
        for (const DaemonNode &node : pass.nodes) {
            if (const OwnedPod *pod = surplus_pod(pass, node, surge != 0)) {
                return delete_pod(*pod);
            }
        }
        for (const DaemonNode &node : pass.nodes) {
            if (node.is_wanted && node.pods.empty()) {
                return create_on(pass, node);
            }
        }
        if (!is_rolling) {
            return {};
        }
        return surge != 0
                   ? update_by_surge(pass, surge)
                   : update_in_place(pass, std::max<int64_t>(
                                               resolve_share(pace["maxUnavailable"], pass.wanted, true), 1));
    }

    // A node keeps its oldest scheduled pod; with surge, one of the current template and one other.
    const OwnedPod *surplus_pod(const DaemonPass &pass, const DaemonNode &node, bool has_surge) {
        const OwnedPod *kept[2] = {};
        for (const OwnedPod *pod : node.pods) {
            if (pod->is_terminating || (!node.exists && pod->node)) { // the latter is for the pod collector
                continue;
            }
            if (!node.may_keep || (!pod->is_active && may_replace(*pod, node, pod->hash == pass.hash))) {
                return pod;
            }
            if (pod->is_active) {
                if (const OwnedPod *older = std::exchange(kept[has_surge && pod->hash == pass.hash], pod)) {
                    return pod->node && !older->node ? older : pod;
                }
            }
        }
        return nullptr;
    }

    // Failed pods are replaced with growing delays. A new template starts without one.
    bool may_replace(const OwnedPod &pod, const DaemonNode &node, bool is_current) {
        if (!pod.has_succeeded) {
            Value &backoff = state().edit("nodes").edit(node.name);
            if (!is_current) {
                backoff = Value();
            }
            if (is_backing_off(backoff)) {
                return false;
            }
            back_off(backoff, limits::daemon_backoff_initial_ms, limits::daemon_backoff_max_ms);
        }
        event(pod.has_succeeded ? events::SucceededDaemonPod : events::FailedDaemonPod, namespace_of(owner),
              pod.name, node.name);
        return true;
    }

    Failure update_in_place(const DaemonPass &pass, int64_t most_missing) {
        const OwnedPod *next = nullptr;
        for (const DaemonNode &node : pass.nodes) {
            const OwnedPod *current = pass.oldest(node, true), *old = pass.oldest(node, false);
            if (!node.is_wanted) {
                continue;
            }
            if (old == nullptr || current != nullptr || old->is_terminating) {
                most_missing -= old != nullptr || current == nullptr || !current->is_available;
            } else if (!old->is_available) {
                return delete_pod(*old);
            } else if (next == nullptr) {
                next = old;
            }
        }
        return next != nullptr && most_missing > 0 ? delete_pod(*next) : Failure();
    }

    // An unavailable pod is replaced regardless of maxSurge. That comes last, because its replacement then
    // counts as surge.
    Failure update_by_surge(const DaemonPass &pass, int64_t most_doubled) {
        const DaemonNode *next = nullptr, *unavailable = nullptr;
        for (const DaemonNode &node : pass.nodes) {
            const OwnedPod *current = pass.oldest(node, true), *old = pass.oldest(node, false);
            if (!node.is_wanted || old == nullptr) {
                continue;
            }
            if (current != nullptr) {
                most_doubled--;
                if (current->is_available && !old->is_terminating) {
                    return delete_pod(*old);
                }
            } else if (!old->is_available) {
                unavailable = &node;
            } else if (next == nullptr) {
                next = &node;
            }
        }
        if (next == nullptr || most_doubled <= 0) {
            next = unavailable;
        }
        return next != nullptr ? create_on(pass, *next) : Failure();
    }

    Failure create_on(const DaemonPass &pass, const DaemonNode &node) {
        Value pod = new_pod(pass.pod_template, cat(name_of(owner), "-"));
        Value &labels = pod.edit_at("metadata.labels");
        labels.set(daemon_hash_label, pass.hash);
        labels.set("pod-template-generation", owner.str("metadata.generation"));
        pod.set_at(required_terms,
                   make_json("[{matchFields:[{key:'metadata.name',operator:'In',values:[$]}]}]", node.name));
        return create_pod(std::move(pod));
    }

    Value status_of(const DaemonPass &pass) const {
        int scheduled = 0, misscheduled = 0, ready = 0, available = 0, updated = 0;
        for (const DaemonNode &node : pass.nodes) {
            const OwnedPod *counted = nullptr; // the oldest that stays
            for (const OwnedPod *pod : node.pods) {
                if (counted == nullptr || (counted->is_terminating && !pod->is_terminating)) {
                    counted = pod;
                }
            }
            if (counted != nullptr && node.is_wanted) {
                scheduled++;
                updated += counted->hash == pass.hash;
                ready += counted->is_ready;
                available += counted->is_ready && counted->is_available;
            } else if (counted != nullptr) {
                misscheduled++;
            }
        }
        return make_json(
            "{currentNumberScheduled:$,desiredNumberScheduled:$,numberMisscheduled:$,numberReady:$,"
            "observedGeneration:$,updatedNumberScheduled:?,numberAvailable:?,numberUnavailable:?,"
            "conditions:?,modules:?}",
            scheduled, pass.wanted, misscheduled, ready, owner.at("metadata.generation").integer(1), updated,
            available, pass.wanted - available, owner.at("status.conditions"), owner.at("status.modules"));
    }
};

} // namespace

void add_daemon_set_controller(Cluster &cluster) {
    cluster.add<DaemonSetController>(cluster);
}

} // namespace kube32::controllers
