// Edits the conditions of a workload.
#include "conditions.hpp"

namespace kube32::controllers {

void WorkloadConditions::drop(const char *type) {
    for (const Member &row : rows.edit_each()) {
        if (row["type"] == type) {
            rows.erase_member(row);
        }
    }
}

void WorkloadConditions::renew(const char *type, const char *status, Arg reason, Arg message) {
    api::set_condition(rows, type, status, reason, message).set_or_erase(stamp_, api::now_rfc3339());
}

bool WorkloadConditions::set(const char *type, const char *status, const char *reason, Arg message) {
    const Value &old = (*this)[type];
    const bool differs = old["status"] != status || old["reason"] != reason;
    if (differs) {
        renew(type, status, reason, message);
    }
    return differs;
}

} // namespace kube32::controllers
