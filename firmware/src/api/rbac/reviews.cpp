// The reviews behind `kubectl auth can-i` and `kubectl auth whoami`. They are never stored.
#include "authorizer.hpp"

#include "kube32/generated/messages_requests.hpp"

namespace kube32::api {

namespace {

Failure review_access(const Call &call, const Value &spec, Value &status) {
    const Value &of_resource = spec["resourceAttributes"], &of_path = spec["nonResourceAttributes"];
    if (of_resource.is_null() == of_path.is_null()) {
        const auto &why =
            of_path.is_null() ? text::requests::review_no_attributes : text::requests::review_both_attributes;
        return invalid(*call.resource, "",
                       cause(of_path.is_null() ? "spec.resourceAttributes" : "spec.nonResourceAttributes",
                             "FieldValueInvalid", cat("Invalid value: ", of_path.dump(), ": ", why)));
    }
    Call asked(call.cluster);
    asked.user = call.user;
    asked.is_resource = of_path.is_null();
    asked.verb = (asked.is_resource ? of_resource : of_path).str("verb");
    asked.path = of_path.str("path");
    asked.group = of_resource.str("group");
    asked.plural = of_resource.str("resource");
    asked.subresource = of_resource.str("subresource");
    asked.ns = of_resource.str("namespace");
    asked.name = of_resource.str("name");
    const Value &version = of_resource["version"];
    asked.resource =
        find_resource(asked.group, version && version != "*" ? version.str() : "v1", asked.plural);
    asked.is_virtual = asked.resource == nullptr && asked.group == "kube32.io";
    const Decision decision = decide(asked);
    status = make_json("{allowed:$,reason:?}", decision.is_allowed, decision.reason);
    return {};
}

Failure review_rules(const Call &call, const Value &spec, Value &status) {
    if (!spec["namespace"]) {
        return bad_request(text::requests::review_no_namespace);
    }
    const bool is_node = !call.user.node().empty();
    status = make_json("{resourceRules:[],nonResourceRules:[],incomplete:$,evaluationError:?}", is_node,
                       is_node ? text::requests::review_node_rules.text : "");
    for (const Value &group : call.user.groups) {
        for (const Value &grant : grants_of(group)) {
            for (const Value &rule : grant["rules"]) {
                Value &rules = status.edit(rule["resources"] ? "resourceRules" : "nonResourceRules");
                if (!rules.contains(rule)) {
                    rules.push(rule);
                }
            }
        }
    }
    return {};
}

} // namespace

Answer review(Call &call) {
    Value object;
    K32_TRY(call.read_dry_run());
    K32_TRY(call.object(object));
    const Value &spec = object.set_default("spec", Value::object());
    Value &status = object.edit("status");
    if (call.resource->id == Kind::SelfSubjectAccessReview) {
        K32_TRY(review_access(call, spec, status));
    } else if (call.resource->id == Kind::SelfSubjectRulesReview) {
        K32_TRY(review_rules(call, spec, status));
    } else {
        status = make_json("{userInfo:{username:$,groups:$}}", call.user.name, call.user.groups);
    }
    object.edit_at("metadata.creationTimestamp");
    return answer_unstored(call, object);
}

} // namespace kube32::api
