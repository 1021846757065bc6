// Counts a Job's pods, each exactly once, as Kubernetes does.
//
// When a pod ends, its uid is written to status.uncountedTerminatedPods, then its finalizer is removed, then
// it moves into the counts. After a power cut at any point, the next pass sees what is left to do.
#pragma once

#include "job_indexes.hpp"
#include "pods.hpp"

namespace kube32::controllers {

// The pod's completion index; negative if it has none.
int completion_index(const OwnedPod &pod);
// Whether a terminating pod is replaced, and counted, only after it has ended.
bool replaces_failed_only(const Value &job);

class JobTally {
  public:
    // Once the Job `is_over`, no failed pod is kept for its index.
    JobTally(const Value &job, const OwnedPods &pods, bool is_over);
    ~JobTally();

    int64_t succeeded() const { return is_indexed ? done.size() : total("succeeded"); }
    int64_t failed() const { return total("failed"); }
    // Sets the counts and indexes of a status.
    void write_to(Value &status) const;

    const bool is_indexed;
    PodList active;
    const OwnedPod *next_ended = nullptr; // a pod that may lose its finalizer once the status is written
    int terminating = 0;
    int new_failures = 0;
    bool has_new_success = false;
    IndexSet done, failed_indexes;
    // With backoffLimitPerIndex, {count, uid} by each index that is retried. Its last failed pod keeps its
    // finalizer until the next pod carries the count in an annotation.
    Value retried;
    std::string policy_failure; // why the podFailurePolicy fails the Job

  private:
    int64_t total(const char *outcome) const;
    void count_index_failures(const Value &job, const OwnedPods &pods);
    void count_ended(const Value &job, const OwnedPod &pod);
    void settle(const Value &tracked);

    int ready_ = 0;
    Value counted_, uncounted_; // by outcome
};

} // namespace kube32::controllers
