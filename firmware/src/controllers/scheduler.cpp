// The scheduler: binds pods that have no node, and tries the waiting ones again when something changes.
#include "kube32/api/formats/checkpoints.hpp"
#include "kube32/api/formats/policies.hpp"
#include "kube32/api/subresources/binding.hpp"
#include "kube32/controllers/claims/binding.hpp"
#include "kube32/controllers/migration.hpp"
#include "kube32/controllers/node_match.hpp"
#include "kube32/controllers/placement_controller.hpp"
#include "kube32/controllers/placer.hpp"
#include "kube32/controllers/state_handover.hpp"
#include "kube32/generated/events.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::controllers {

using namespace api;

namespace {

bool wants_node(const Value &pod) {
    const Value &scheduler = pod.at("spec.schedulerName");
    return pod && node_of(pod).empty() && !is_deleting(pod) && !is_finished(pod) &&
           (scheduler.is_null() || scheduler == names::scheduler_name);
}

class Scheduler final : public PlacementController {
  public:
    explicit Scheduler(Cluster &in) : PlacementController(in) {
        for (const Kind kind : {Kind::Node, Kind::PersistentVolumeClaim, Kind::Checkpoint, Kind::Pod}) {
            watch(kind);
        }
    }

  private:
    static constexpr uint32_t capacity_poll_ms = 3000, vacancy_poll_ms = 250, refused_retry_ms = 5000;

    void changed(Kind kind, const Value &old, const Value &now) override {
        const bool is_new_spec = uid_of(old) != uid_of(now) || old["spec"] != now["spec"];
        bool may_fit_now = is_new_spec;
        if (kind == Kind::Pod) {
            if (!wants_node(now)) {
                waiting_.erase(key_of(now ? now : old));
            } else if (is_new_spec) {
                waiting_.set(key_of(now), now_ms());
                add(key_of(now));
            }
            if (!node_of(now).empty()) {
                vacated_.erase(key_of(now));
            } else if (!node_of(old).empty() &&
                       (controller_of(old).is("kind", "Device") || is_rules_pod(old))) {
                vacated_.set(key_of(old), make_json("{node:$,until:$}", node_of(old),
                                                    now_ms() + int64_t(limits::pod_place_kept_ms)));
                add_after(key_of(old), limits::pod_place_kept_ms);
            }
            may_fit_now = node_of(old) != node_of(now) || is_finished(old) != is_finished(now);
        } else if (kind == Kind::Node) {
            may_fit_now = offer_changed(old, now);
        } else if (kind == Kind::Checkpoint) {
            may_fit_now = is_open(old) && (!now || is_final(now)); // its bookings end
        }
        if (may_fit_now) {
            add_keys(waiting_);
        }
    }

    Failure sync(std::string_view key, NodeQueries &queries) override {
        const Value pod = cluster.get(Kind::Pod, key);
        if (vacated_.has(key) && !waits_until(key, vacated_[key]["until"].integer())) {
            vacated_.erase(key);
        }
        if (!wants_node(pod)) {
            return {};
        }
        if (pod.at("spec.schedulingGates")) {
            return set_unscheduled(pod, text::scheduling::gated_reason, text::scheduling::gated);
        }
        std::string node, reason;
        K32_TRY(place(queries, pod, node, reason));
        if (!node.empty()) {
            // A pod that has been waiting must not take the place of one that is being replaced.
            for (const Value &place : vacated_) {
                if (place.is("node", node) && condition(pod, "PodScheduled") && !vacated_.has(key)) {
                    return poll(key, vacancy_poll_ms);
                }
            }
            reason.clear();
            Failure failure = bind(pod, node, reason);
            if (failure.code() == 403) { // which means that the node cannot enforce a NetworkPolicy
                reason = failure.message();
                add_after(key, refused_retry_ms);
            } else if (reason.empty()) {
                return failure;
            }
        }
        // Missing claims are about to be created, so the pod waits for them without an event.
        if (condition(pod, "PodScheduled").is("message", reason) ||
            (claims::are_made(cluster, pod) &&
             waits_until(key, waiting_[key].integer() + 2 * int64_t(limits::claim_wait_ms)))) {
            return {};
        }
        K32_TRY(set_unscheduled(pod, text::reasons::unschedulable, reason));
        cluster.event(pod, names::event_component_scheduler, events::FailedScheduling, reason);
        return {};
    }

    Failure place(NodeQueries &queries, const Value &pod, std::string &node, std::string &reason) {
        Choice choice(cluster, pod);
        if (const std::string problem = claims::problem(cluster, pod); !problem.empty() && choice.nodes) {
            reason = say(text::scheduling::none, choice.nodes.size(), problem);
            return {};
        }
        // A replaced pod keeps its slot, even if pods that name their node have overfilled it.
        if (const std::string_view own = vacated_[key_of(pod)].str("node"); choice.nodes.has(own)) {
            choice.nodes.edit(own).set_at("status.allocatable.pods", cat(cluster.capacity.pods));
        }
        const Value checkpoint = awaited_checkpoint(cluster, pod);
        choice.volumes_on = claims::nodes(cluster, pod);
        // An evicted pod stays off the drained node even if it tolerates the cordon.
        choice.allows_cordoned = !is_eviction(checkpoint) && !was_drained(checkpoint);
        if (checkpoint) {
            K32_TRY(cluster.placer->pick(queries, choice, checkpoint.at("status.footprint")));
        } else {
            choice.choose();
        }
        node = choice.node;
        reason = choice.reason;
        return node.empty() && choice.unfit ? poll(key_of(pod), capacity_poll_ms) : Failure();
    }

    // Sets `reason` if the pod must wait for saved state that is out of reach.
    Failure bind(const Value &pod, std::string_view node, std::string &reason) {
        Value annotations;
        if (const uint32_t wait_ms = cluster.handover->prepare(pod, node, annotations, &reason)) {
            return poll(key_of(pod), wait_ms);
        }
        K32_TRY(claims::bind(cluster, pod, node));
        Call call(cluster, Kind::Pod, "create", namespace_of(pod), name_of(pod));
        K32_TRY(bind_pod(call, make_json("{metadata:{annotations:?},target:{name:$}}", annotations, node)));
        cluster.event(pod, names::event_component_scheduler, events::Scheduled, call.ns, call.name, node);
        return {};
    }

    Failure set_unscheduled(const Value &pod, Arg reason, Arg message) {
        return write_condition(pod, "PodScheduled", "False", reason, message);
    }

    Value waiting_; // since when, by pod key
    Value vacated_; // {node, until} by the key of a deleted driver or rules pod
};

} // namespace

void install_scheduler(Cluster &cluster) {
    cluster.add<Scheduler>(cluster);
}

} // namespace kube32::controllers
