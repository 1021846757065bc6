// The conditions of a workload. One that does not change keeps its timestamps.
#pragma once

#include "kube32/api/objects.hpp"
#include "kube32/generated/api_workloads.hpp"

namespace kube32::controllers {

class WorkloadConditions {
  public:
    // `stamp` names the timestamp beside lastTransitionTime.
    WorkloadConditions(const Value &object, const char *stamp)
        : rows(object.at("status.conditions")), stamp_(stamp) {}

    const Value &operator[](const char *type) const { return rows.find("type", type); }
    bool is_true(const char *type) const { return (*this)[type].is("status", "True"); }
    void drop(const char *type);
    // Sets a condition and renews its timestamp.
    void renew(const char *type, const char *status, Arg reason, Arg message);
    // The same only if the status or the reason differs; returns whether it did.
    bool set(const char *type, const char *status, const char *reason, Arg message);
    template <size_t Fields, class... Args>
    bool put(const char *type, const char *status, const api::ConditionText<Fields> &text,
             const Args &...args) {
        return set(type, status, text.reason, say(text.message, args...));
    }

    Value rows;

  private:
    const char *stamp_;
};

} // namespace kube32::controllers
