// The Deployment controller. It owns its pods directly; the ReplicaSets that clients see are computed.
//
// Each step stores new sizes of the revisions, and the following passes create and delete pods to match.
// A failed pod is replaced after a delay that grows with each failure of its revision, and only a few are
// kept.
#include "conditions.hpp"
#include "deployment_rollout.hpp"

#include "kube32/api/template_hash.hpp"
#include "kube32/controllers/state_handover.hpp"
#include "kube32/controllers/workloads.hpp"
#include "kube32/formats/quantity.hpp"
#include "kube32/generated/events.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::controllers {

namespace {

namespace wording = workload_conditions;

struct DeploymentPass {
    explicit DeploymentPass(const Value &deployment) : history(deployment), rollout(deployment, history) {}

    void count_pods() {
        for (const OwnedPod &pod : owned) {
            if (!pod.is_active) {
                if (!pod.is_terminating) {
                    failed.push_back(&pod);
                }
                continue;
            }
            history.add(pod);
            has_old_pods |= pod.hash != history.current->hash();
            if (pod.is_terminating) {
                terminating++;
                continue;
            }
            pods.push_back(&pod);
            ready += pod.is_ready;
            serving += pod.is_available;
            available += pod.is_available && pod.is_ready;
            has_held_pods |= pod.is_held;
        }
    }

    bool is_updated() const { return history.current->pods.size() == pods.size(); }
    bool is_complete() const {
        return is_updated() && int(pods.size()) == serving && serving == rollout.replicas;
    }

    DeploymentHistory history;
    Rollout rollout;
    OwnedPods owned;
    PodList pods; // active and not terminating
    PodList failed;
    int terminating = 0, ready = 0, available = 0;
    int serving = 0; // available, or migrating
    bool has_old_pods = false, has_held_pods = false;
    bool has_begun = false; // a new revision, in this pass
};

bool has_progressed(const Value &old, const Value &status) {
    const auto more = [&](Arg name) { return status[name].integer() - old[name].integer(); };
    return more("replicas") < more("updatedReplicas") || more("updatedReplicas") > 0 ||
           more("readyReplicas") > 0 || more("availableReplicas") > 0;
}

class DeploymentController final : public WorkloadController {
  public:
    explicit DeploymentController(Cluster &in)
        : WorkloadController(in, Kind::Deployment, names::event_component_deployments, template_hash_label) {
        cluster.handover->rollouts = this;
        watch_pods_and_owners();
    }

  private:
    Failure sync() override {
        DeploymentPass pass(owner);
        K32_TRY(claim(pass.owned, pass.history.hashes()));
        if (has_written) {
            return {};
        }
        pass.count_pods();
        Failure failure;
        if (owner.is("status.observedGeneration", owner.at("metadata.generation").integer(1))) {
            failure = adjust_pods(pass);
            if (has_written || is_namespace_closing(failure)) {
                return {};
            }
        }
        pass.has_begun = !pass.history.has_current;
        pass.rollout.step(pass.has_old_pods, must_stop_first(pass));
        pass.has_begun &= pass.history.has_current;
        K32_TRY(annotate_revision(pass.history));
        K32_TRY(write_status(status_of(pass, failure)));
        report_scaling(pass.history);
        return failure;
    }

    bool must_stop_first(const DeploymentPass &pass) const {
        for (const OwnedPod *pod : pass.pods) {
            if (pod->hash != pass.history.current->hash() &&
                cluster.handover->must_stop_first(owner, pod->object())) {
                return true;
            }
        }
        return false;
    }

    // Returns the back-offs by revision hash. Failures during a delay count as one.
    Value back_off_revisions(const DeploymentPass &pass, const Revisions &all) {
        Value backoffs = state().take("backoffs"), counted, wanted;
        for (const OwnedPod *pod : pass.failed) {
            if (!state()["counted"].contains(pod->uid) && !is_backing_off(backoffs[pod->hash])) {
                back_off(backoffs.edit(pod->hash), limits::deployment_backoff_initial_ms,
                         limits::deployment_backoff_max_ms);
            }
            counted.push(cat(pod->uid)); // a copy, which does not keep the pod's text in memory
        }
        for (const Revision *revision : all) {
            if (revision->replicas > 0) {
                wanted.set_or_erase(revision->hash(), backoffs[revision->hash()]);
            }
        }
        state().set_or_erase("counted", std::move(counted));
        state().set_or_erase("backoffs", wanted);
        return wanted;
    }

    // Only the latest failed pods of the current revision stay, which show why it does not run.
    static const OwnedPod *surplus_failed_pod(const DeploymentPass &pass) {
        const OwnedPod *oldest = nullptr;
        for (const OwnedPod *pod : pass.failed) {
            if (pod->hash != pass.history.current->hash()) {
                return pod;
            }
            if (oldest == nullptr || version_of(pod->object()) < version_of(oldest->object())) {
                oldest = pod;
            }
        }
        return pass.failed.size() > limits::deployment_failed_pods ? oldest : nullptr;
    }

    // Deletes or creates one pod.
    Failure adjust_pods(const DeploymentPass &pass) {
        failure_reason_ = wording::failed_delete.reason;
        Revisions all = pass.history.revisions;
        all.push_back(pass.history.current);
        const Value backoffs = back_off_revisions(pass, all);
        if (const OwnedPod *pod = surplus_failed_pod(pass)) {
            return delete_pod(*pod);
        }
        for (const Revision *revision : all) {
            if (int64_t(revision->pods.size()) > revision->replicas) {
                return delete_pod(first_to_delete(revision->pods, pass.pods));
            }
        }
        failure_reason_ = wording::failed_create.reason;
        if (int64_t(pass.pods.size()) >= pass.rollout.most || !may_create_more(pass.pods)) {
            return {};
        }
        for (const Revision *revision : all) {
            if (int64_t(revision->pods.size()) < revision->replicas && revision->row["template"] &&
                !is_backing_off(backoffs[revision->hash()])) {
                Value pod = new_pod(revision->row["template"], cat(replica_set_name(*revision), "-"));
                pod.edit_at("metadata.labels").set(template_hash_label, revision->hash());
                if (node_of(pod).empty()) {
                    return create_pod(std::move(pod));
                }
                return must_stop_first(pass) ? Failure() : create_pinned_pod(std::move(pod));
            }
        }
        return {};
    }

    Failure create_pinned_pod(Value pod) {
        Value annotations = make_json("{$:$}", names::ann_pinned_to, node_of(pod));
        if (const uint32_t wait_ms = cluster.handover->prepare(pod, node_of(pod), annotations)) {
            add_after(key_of(owner), wait_ms);
            return {};
        }
        pod.edit_at("metadata.annotations").update(annotations);
        return create_pod(std::move(pod));
    }

    std::string replica_set_name(const Revision &revision) const {
        return cat(name_of(owner), "-", revision.hash());
    }

    Failure annotate_revision(const DeploymentHistory &history) {
        const char *const name = "deployment.kubernetes.io/revision";
        const std::string_view number = history.current->row.str("revision");
        if (!history.has_current || annotation(owner, name) == number) {
            return {};
        }
        return cluster.patch(owner, make_json("{metadata:{annotations:{$:$}}}", name, number), "", &owner);
    }

    void report_scaling(const DeploymentHistory &history) {
        for (const Revision *revision : history.revisions) {
            const int64_t before = revision->row["replicas"].integer();
            if (before != revision->replicas) {
                event(events::ScalingReplicaSet,
                      std::string_view(revision->replicas > before ? "up" : "down"),
                      replica_set_name(*revision), before, revision->replicas);
            }
        }
    }

    Value status_of(const DeploymentPass &pass, const Failure &failure) {
        Value status =
            make_json("{observedGeneration:$,replicas:?,updatedReplicas:?,readyReplicas:?,"
                      "availableReplicas:?,unavailableReplicas:?,terminatingReplicas:?}",
                      owner.at("metadata.generation").integer(1), pass.pods.size(),
                      pass.history.current->pods.size(), pass.ready, pass.available,
                      std::max<int64_t>(pass.history.total_replicas() - pass.available, 0), pass.terminating);
        WorkloadConditions conditions(owner, "lastUpdateTime");
        const int64_t deadline_s = owner.at("spec.progressDeadlineSeconds").integer(INT32_MAX);
        const bool has_deadline = deadline_s != 0 && deadline_s != INT32_MAX;
        const bool is_paused = pass.rollout.is_paused;
        const Value reason = conditions["Progressing"]["reason"];
        if (has_deadline && reason != wording::late.reason &&
            (is_paused || reason == wording::paused.reason)) {
            conditions.put("Progressing", "Unknown", is_paused ? wording::paused : wording::resumed);
        }
        const bool has_enough = pass.serving >= pass.rollout.least;
        conditions.put("Available", has_enough ? "True" : "False",
                       has_enough ? wording::available : wording::not_available);
        const bool progressed = has_progressed(owner["status"], status);
        if (is_paused || progressed || pass.has_begun || pass.has_held_pods || pass.is_complete()) {
            state().erase("progress");
        }
        if (!is_paused) {
            if (has_deadline) {
                set_progressing(pass, conditions, progressed, deadline_s);
            } else {
                conditions.drop("Progressing");
            }
            set_replica_failure(pass, conditions, failure);
        }
        status.set("conditions", std::move(conditions.rows));
        status.set("history", pass.history.rows());
        return status;
    }

    void set_progressing(const DeploymentPass &pass, WorkloadConditions &conditions, bool progressed,
                         int64_t deadline_s) {
        const char *const type = "Progressing";
        const std::string name = replica_set_name(*pass.history.current);
        const bool is_late = !pass.is_complete() &&
                             is_due(state().set_default("progress", now_ms).integer() + deadline_s * 1000);
        if (pass.has_begun) {
            conditions.put(type, "True", wording::created, name);
        }
        const bool was_complete = conditions[type].is("reason", wording::complete.reason);
        if (was_complete && pass.is_updated()) {
            return;
        }
        if (pass.is_complete()) {
            conditions.put(type, "True", wording::complete, name);
        } else if (progressed) {
            conditions.renew(type, "True", wording::progressing.reason,
                             say(wording::progressing.message, name));
        } else if (is_late && !was_complete) {
            conditions.put(type, "False", wording::late, name);
        } else if (!conditions[type]["reason"]) {
            conditions.put(type, "True", wording::found, name);
        }
    }

    // Says why there are fewer pods than wanted: one was refused, or no node takes them.
    void set_replica_failure(const DeploymentPass &pass, WorkloadConditions &conditions,
                             const Failure &failure) {
        const char *const type = "ReplicaFailure";
        const int64_t missing = pass.rollout.replicas - int64_t(pass.pods.size());
        if (!failure && (missing <= 0 || may_create_more(pass.pods))) {
            return conditions.drop(type);
        }
        Quantity capacity;
        for (const Value &node : cluster.list(Kind::Node)) {
            capacity += Quantity::of(is_true(node, "Ready") ? node.str("status.allocatable.pods") : "");
        }
        const std::string message =
            failure ? cat(failure.message())
                    : say(text::scheduling::crowded, count_unscheduled(pass.pods), missing, capacity.whole);
        if (!conditions[type].is("message", message)) {
            conditions.renew(type, "True", failure ? failure_reason_ : wording::no_room.reason, message);
        }
    }

    const char *failure_reason_ = ""; // of what adjust_pods() tried last
};

} // namespace

void add_deployment_controller(Cluster &cluster) {
    cluster.add<DeploymentController>(cluster);
}

} // namespace kube32::controllers
