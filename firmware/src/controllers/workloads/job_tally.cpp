// The outcomes of a Job's pods, by its podFailurePolicy and backoffLimitPerIndex.
#include "job_tally.hpp"

#include "kube32/generated/api_workloads.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::controllers {

namespace {

int annotated_count(const OwnedPod &pod, std::string_view name) {
    const int64_t number = parse_integer(annotation(pod.object(), name).str()).value_or(-1);
    return number >= 0 && number < INT32_MAX ? int(number) : -1;
}

bool is_tracked(const OwnedPod &pod) {
    return has_finalizer(pod.object(), names::finalizer_job);
}

// A pod that was deleted without a grace period has ended, although finalizers keep the object.
bool has_ended(const OwnedPod &pod) {
    return !pod.is_active ||
           (pod.is_terminating && pod.object().is("metadata.deletionGracePeriodSeconds", 0));
}

bool counts_as_failed(const Value &job, const OwnedPod &pod) {
    return has_ended(pod) ? !pod.has_succeeded : pod.is_terminating && !replaces_failed_only(job);
}

// Why a rule of the podFailurePolicy matches the pod; "" if it does not.
std::string rule_match(const Value &rule, int index, const Value &pod) {
    const Value &codes = rule["onExitCodes"];
    for (const Value &container : container_statuses(pod)) {
        const Value &code = container.at("state.terminated.exitCode");
        if (codes && code && (!codes["containerName"] || codes["containerName"] == container["name"]) &&
            codes["values"].contains(code) == codes.is("operator", "In")) {
            return say(workload_conditions::job_failure_policy_exit.message, container["name"],
                       namespace_of(pod), name_of(pod), code, rule["action"], index);
        }
    }
    for (const Value &pattern : rule["onPodConditions"]) {
        if (condition(pod, pattern.str("type"))
                .is("status", pattern["status"] ? pattern.str("status") : "True")) {
            return say(workload_conditions::job_failure_policy_condition.message, namespace_of(pod),
                       name_of(pod), pattern["type"], rule["action"], index);
        }
    }
    return {};
}

// The action of the first rule that matches a failed pod; null if none does.
const Value &failure_action(const Value &job, const OwnedPod &pod, std::string &why) {
    const Value object = pod.object();
    int index = 0;
    for (const Value &rule : job.at("spec.podFailurePolicy.rules")) {
        why = rule_match(rule, index++, object);
        if (!why.empty()) {
            return rule["action"];
        }
    }
    return Value::none();
}

} // namespace

int completion_index(const OwnedPod &pod) {
    return annotated_count(pod, names::job_index);
}

bool replaces_failed_only(const Value &job) {
    const Value &policy = job.at("spec.podReplacementPolicy");
    return policy ? policy == "Failed" : bool(job.at("spec.podFailurePolicy"));
}

JobTally::JobTally(const Value &job, const OwnedPods &pods, bool is_over)
    : is_indexed(job.is("spec.completionMode", "Indexed")), counted_(job["status"]),
      uncounted_(job.at("status.uncountedTerminatedPods")) {
    if (is_indexed) {
        const int completions = int(job.at("spec.completions").integer(INT32_MAX));
        done.parse(job.str("status.completedIndexes"), completions);
        failed_indexes.parse(job.str("status.failedIndexes"), completions);
        count_index_failures(job, pods);
    }
    Value tracked;
    for (const OwnedPod &pod : pods) {
        const bool is_running = !has_ended(pod);
        terminating += is_running && pod.is_terminating;
        if (is_running && !pod.is_terminating) {
            active.push_back(&pod);
            ready_ += pod.is_ready;
        }
        if (is_tracked(pod)) {
            tracked.push(pod.uid);
            if ((!is_running || counts_as_failed(job, pod)) && (is_over || !retried.find("uid", pod.uid))) {
                count_ended(job, pod);
            }
        }
    }
    settle(tracked);
}

JobTally::~JobTally() = default;

void JobTally::count_index_failures(const Value &job, const OwnedPods &pods) {
    const Value &limit = job.at("spec.backoffLimitPerIndex");
    if (limit.is_null()) {
        return;
    }
    IndexSet taken;
    for (const OwnedPod &pod : pods) {
        if (!counts_as_failed(job, pod)) {
            taken.add(completion_index(pod));
        }
    }
    for (const OwnedPod &pod : pods) {
        const int index = completion_index(pod);
        if (index < 0 || taken.has(index) || done.has(index) || failed_indexes.has(index) ||
            !is_tracked(pod)) {
            continue;
        }
        std::string why;
        const Value &action = failure_action(job, pod, why);
        const int count = std::max(annotated_count(pod, names::job_index_failures), 0) + (action != "Ignore");
        const std::string key = decimal(index);
        if (action == "FailIndex" || count > limit.integer()) {
            failed_indexes.add(index);
            retried.erase(key);
        } else if (count >= retried[key]["count"].integer()) {
            retried.set(key, make_json("{count:$,uid:$}", count, pod.uid));
        }
    }
}

void JobTally::count_ended(const Value &job, const OwnedPod &pod) {
    next_ended = &pod;
    if (uncounted_["succeeded"].contains(pod.uid) || uncounted_["failed"].contains(pod.uid)) {
        return;
    }
    if (pod.has_succeeded) {
        const int index = is_indexed ? completion_index(pod) : -1;
        if (done.has(index)) {
            return;
        }
        if (index >= 0) {
            done.add(index);
        }
        has_new_success = true;
        uncounted_.edit("succeeded").push(pod.uid);
        return;
    }
    std::string why;
    const Value &action = failure_action(job, pod, why);
    if (action == "FailJob" && policy_failure.empty()) {
        policy_failure = std::move(why);
    }
    if (action != "Ignore") {
        new_failures++;
        uncounted_.edit("failed").push(pod.uid);
    }
}

// Moves the pods whose finalizers are gone into the counts.
void JobTally::settle(const Value &tracked) {
    for (const char *outcome : {"succeeded", "failed"}) {
        Value waiting;
        for (const Value &uid : uncounted_[outcome]) {
            if (tracked.contains(uid)) {
                waiting.push(uid);
            }
        }
        waiting.sort();
        counted_.set(outcome, total(outcome) - int64_t(waiting.size()));
        uncounted_.set_or_erase(outcome, waiting);
    }
    if (is_indexed) {
        counted_.set("succeeded", done.size());
    }
}

int64_t JobTally::total(const char *outcome) const {
    return counted_[outcome].integer() + int64_t(uncounted_[outcome].size());
}

void JobTally::write_to(Value &status) const {
    status.update(make_json("{active:?,succeeded:?,failed:?,ready:$,terminating:$,completedIndexes:?,"
                            "failedIndexes:?,uncountedTerminatedPods:?}",
                            active.size(), counted_["succeeded"], counted_["failed"], ready_, terminating,
                            done.text(), failed_indexes.text(), uncounted_));
}

} // namespace kube32::controllers
