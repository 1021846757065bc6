// What the authorizers and the reviews share.
#pragma once

#include "kube32/api/rbac.hpp"

namespace kube32::api {

struct Decision {
    Decision(bool allowed, Arg why = "") : is_allowed(allowed), reason(why) {}
    bool is_allowed;
    Value reason; // in Kubernetes' wording; "" if there is nothing to add
};

Decision decide(const Call &call);
// The node authorizer: a kubelet may access its own Node, its pods, and the objects that these use.
Decision decide_for_node(const Call &call, std::string_view node);
// The built-in bindings of a group: an array of {binding, role, rules}.
Value grants_of(const Value &group);

// Answers the three SelfSubject reviews.
Answer review(Call &call);

} // namespace kube32::api
