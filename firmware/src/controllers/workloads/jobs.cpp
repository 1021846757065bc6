// The Job controller: runs pods until enough have succeeded, and deletes finished Jobs after their TTL.
#include "conditions.hpp"
#include "job_pods.hpp"
#include "job_tally.hpp"

#include "kube32/controllers/finalizers.hpp"
#include "kube32/controllers/workloads.hpp"
#include "kube32/generated/events.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::controllers {

namespace {

namespace wording = workload_conditions;

constexpr char success_target[] = "SuccessCriteriaMet";
constexpr char failure_target[] = "FailureTarget";

// With restartPolicy OnFailure, restarts count as failures.
bool exceeds_backoff_limit(const Value &spec, const JobTally &tally) {
    const int64_t limit = spec["backoffLimit"].integer(
        spec.has("backoffLimitPerIndex") ? INT32_MAX : limits::job_backoff_limit);
    int64_t restarts = 0;
    if (spec.is("template.spec.restartPolicy", "OnFailure")) {
        for (const OwnedPod *pod : tally.active) {
            restarts += restart_count(pod->object());
        }
    }
    return tally.failed() > limit || (restarts > 0 && restarts >= limit);
}

const ConditionText<0> *job_failure(const Value &spec, const JobTally &tally, bool is_late) {
    const int failed = tally.failed_indexes.size();
    if (exceeds_backoff_limit(spec, tally)) {
        return &wording::job_backoff_limit;
    }
    if (is_late) {
        return &wording::job_deadline;
    }
    if (failed > spec["maxFailedIndexes"].integer(INT32_MAX)) {
        return &wording::job_max_failed_indexes;
    }
    return failed != 0 && failed + tally.succeeded() >= spec["completions"].integer()
               ? &wording::job_failed_indexes
               : nullptr;
}

// Sets the condition that ends the Job, if it is over.
bool set_job_target(const Value &spec, const JobTally &tally, bool is_late, WorkloadConditions &conditions) {
    if (!tally.policy_failure.empty()) {
        return conditions.set(failure_target, "True", wording::job_failure_policy_exit.reason,
                              tally.policy_failure);
    }
    if (const ConditionText<0> *why = job_failure(spec, tally, is_late)) {
        return conditions.put(failure_target, "True", *why);
    }
    const Value &completions = spec["completions"];
    int number = 0;
    for (const Value &rule : spec.at("successPolicy.rules")) {
        IndexSet among;
        among.parse(rule["succeededIndexes"] ? rule.str("succeededIndexes") : "0-2147483647",
                    int(completions.integer()));
        if (tally.is_indexed &&
            among.count_common(tally.done) >= rule["succeededCount"].integer(among.size())) {
            return conditions.put(success_target, "True", wording::job_success_policy, number);
        }
        number++;
    }
    const bool is_complete = completions.is_null()
                                 ? tally.succeeded() > 0 && tally.active.empty() && !spec["suspend"]
                                 : tally.succeeded() >= completions.integer();
    return is_complete && conditions.put(success_target, "True", wording::job_completions);
}

// How many pods should be active now.
int64_t wanted_active(const Value &spec, const JobTally &tally) {
    const int64_t parallelism = spec["parallelism"].integer(1);
    if (spec["suspend"]) {
        return 0;
    }
    if (spec["completions"].is_null()) { // a work queue: no more pods once one has succeeded
        return tally.succeeded() != 0 ? int64_t(tally.active.size()) : parallelism;
    }
    const int64_t missing = spec["completions"].integer() - tally.succeeded() - tally.failed_indexes.size();
    return std::max<int64_t>(std::min(parallelism, missing), 0);
}

// An active pod of an Indexed Job whose index is invalid, finished, or that of an older pod.
const OwnedPod *misindexed_pod(const Value &spec, const JobTally &tally, IndexSet &taken) {
    for (const OwnedPod *pod : tally.active) {
        const int index = completion_index(*pod);
        if (index < 0 || index >= spec["completions"].integer() || tally.done.has(index) ||
            tally.failed_indexes.has(index)) {
            return pod;
        }
        for (const OwnedPod *other : tally.active) {
            if (taken.has(index) && completion_index(*other) == index) {
                return other->is_older_than(*pod) ? pod : other;
            }
        }
        taken.add(index);
    }
    return nullptr;
}

class JobController final : public WorkloadController {
  public:
    explicit JobController(Cluster &in) : WorkloadController(in, Kind::Job, names::event_component_jobs, "") {
        watch_pods_and_owners();
    }

  private:
    Failure sync() override {
        if (is_job_finished(owner)) {
            return expire();
        }
        if (!is_job_managed(owner)) {
            return {};
        }
        OwnedPods pods;
        K32_TRY(claim(pods));
        if (has_written) {
            return {};
        }
        WorkloadConditions conditions(owner, "lastProbeTime");
        const bool is_over = conditions.is_true(success_target) || conditions.is_true(failure_target);
        const JobTally tally(owner, pods, is_over);
        const uint64_t version = version_of(owner);
        K32_TRY(update_status(tally, conditions, is_over));
        if (version_of(owner) != version) {
            note_failures(tally);
            return {}; // the write has queued the Job again
        }
        if (tally.next_ended != nullptr) {
            return remove_finalizer(cluster, tally.next_ended->object(), names::finalizer_job);
        }
        if (!is_over) {
            return adjust_pods(tally);
        }
        const bool has_succeeded = conditions.is_true(success_target);
        if (!tally.active.empty()) {
            return has_succeeded ? delete_uncounted(*tally.active[0]) : delete_pod(*tally.active[0]);
        }
        return tally.terminating == 0 ? finish(conditions, has_succeeded) : Failure();
    }

    Failure update_status(const JobTally &tally, WorkloadConditions &conditions, bool is_over) {
        const Value spec = owner["spec"], old = owner["status"];
        Value status = make_json("{startTime:?,completionTime:?,modules:?}", old["startTime"],
                                 old["completionTime"], old["modules"]);
        const bool is_suspended(spec["suspend"]);
        const bool was_suspended = conditions.is_true("Suspended");
        bool is_late = false;
        if (is_suspended) {
            state().erase("started");
        } else {
            if (!status["startTime"] || (was_suspended && !is_over)) {
                status.set_or_erase("startTime", now_rfc3339());
                state().set_default("started", now_ms);
            }
            const int64_t started_ms =
                state().set_default("started", monotonic(status.str("startTime"))).integer();
            const int64_t deadline_s = spec["activeDeadlineSeconds"].integer(INT32_MAX);
            is_late = deadline_s < INT32_MAX && is_due(started_ms + deadline_s * 1000);
        }
        const bool toggles =
            !is_over && !set_job_target(spec, tally, is_late, conditions) && is_suspended != was_suspended;
        if (toggles) {
            conditions.put("Suspended", is_suspended ? "True" : "False",
                           is_suspended ? wording::job_suspended : wording::job_resumed);
        }
        tally.write_to(status);
        status.set_or_erase("conditions", conditions.rows);
        K32_TRY(write_status(status));
        if (toggles) {
            event(is_suspended ? events::JobSuspended : events::JobResumed);
        }
        return {};
    }

    // New pods wait after failures. A success ends the wait.
    void note_failures(const JobTally &tally) {
        if (tally.has_new_success) {
            state().erase("backoff");
        }
        for (int i = 0; i < tally.new_failures && !owner["spec"].has("backoffLimitPerIndex"); i++) {
            back_off(state().edit("backoff"), limits::job_backoff_initial_ms, limits::job_backoff_max_ms);
        }
    }

    // Adds the indexes that wait after a failure.
    void add_waiting_indexes(const JobTally &tally, IndexSet &taken) {
        const Value before = state().take("indexes");
        for (const Member &index : tally.retried) {
            const int64_t doublings = std::min<int64_t>(index["count"].integer() - 1, 30);
            const int64_t delay_ms =
                doublings < 0 ? 0
                              : std::min<int64_t>(int64_t(limits::job_backoff_initial_ms) << doublings,
                                                  limits::job_backoff_max_ms);
            Value &backoff = state().edit("indexes").set(index.key(), before[index.key()]);
            if (backoff["delay"] != delay_ms) {
                backoff = make_json("{delay:$,since:$}", delay_ms, now_ms);
            }
            if (is_backing_off(backoff)) {
                taken.parse(index.key(), INT32_MAX);
            }
        }
    }

    // Deletes or creates one pod.
    Failure adjust_pods(const JobTally &tally) {
        const Value &spec = owner["spec"];
        IndexSet taken;
        if (const OwnedPod *pod = tally.is_indexed ? misindexed_pod(spec, tally, taken) : nullptr) {
            return delete_uncounted(*pod);
        }
        add_waiting_indexes(tally, taken);
        const int64_t missing = wanted_active(spec, tally) - int64_t(tally.active.size());
        if (missing < 0) {
            return delete_uncounted(first_to_delete(tally.active, {}));
        }
        if (missing <= (replaces_failed_only(owner) ? tally.terminating : 0) ||
            is_backing_off(state()["backoff"]) || !may_create_more(tally.active)) {
            return {};
        }
        int index = -1;
        for (int next = 0; tally.is_indexed && next != index;) {
            index = next;
            next = taken.next_missing(tally.failed_indexes.next_missing(tally.done.next_missing(index)));
        }
        if (index >= spec["completions"].integer()) {
            return {};
        }
        Value pod = new_pod(spec["template"], cat(name_of(owner), "-"));
        prepare_job_pod(owner, pod, index, tally.retried[decimal(index)]["count"].integer());
        return create_pod(std::move(pod));
    }

    // Without its finalizer, the pod is not counted as failed.
    Failure delete_uncounted(const OwnedPod &pod) {
        K32_TRY(remove_finalizer(cluster, pod.object(), names::finalizer_job));
        return delete_pod(pod);
    }

    Failure finish(WorkloadConditions &conditions, bool has_succeeded) {
        const Value target = conditions[has_succeeded ? success_target : failure_target];
        conditions.renew(has_succeeded ? "Complete" : "Failed", "True", target["reason"], target["message"]);
        Value status = owner["status"];
        status.set("conditions", conditions.rows);
        if (has_succeeded) {
            status.set_or_erase("completionTime", now_rfc3339());
        }
        K32_TRY(write_status(status));
        state() = make_json("{finished:$}", now_ms);
        if (has_succeeded) {
            event(events::JobCompleted);
        } else {
            cluster.record(owner, component, "Warning", target.str("reason"), target["message"]);
        }
        return {};
    }

    // For a Job that finished before the control plane started, its own timestamp counts.
    Failure expire() {
        const Value &ttl_s = owner.at("spec.ttlSecondsAfterFinished");
        const Value &ending = condition(owner, is_true(owner, "Complete") ? "Complete" : "Failed");
        const int64_t finished_ms =
            state().set_default("finished", monotonic(ending.str("lastTransitionTime"))).integer();
        if (ttl_s.is_null() || !is_due(finished_ms + ttl_s.integer() * 1000)) {
            return {};
        }
        return cluster.remove(owner, {.propagation = "Foreground"});
    }
};

} // namespace

void add_job_controller(Cluster &cluster) {
    cluster.add<JobController>(cluster);
    cluster.add<JobFinalizers>(cluster);
}

} // namespace kube32::controllers
