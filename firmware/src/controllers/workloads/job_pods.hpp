// What a Job's pods have besides its template: labels, a completion index and the tracking finalizer.
#pragma once

#include "pods.hpp"

namespace kube32::controllers {

// `index` is negative unless the Job is Indexed. `failures` are those of the index so far.
void prepare_job_pod(const Value &job, Value &pod, int index, int64_t failures);
// Whether the Job is Complete or Failed.
bool is_job_finished(const Value &job);
// Whether spec.managedBy leaves the Job to this controller.
bool is_job_managed(const Value &job);

// Removes the tracking finalizer from pods that no Job will count.
class JobFinalizers final : public Controller {
  public:
    explicit JobFinalizers(Cluster &in);
    void changed(Kind kind, const Value &old, const Value &now) override;
    Failure reconcile(std::string_view key) override;
};

} // namespace kube32::controllers
