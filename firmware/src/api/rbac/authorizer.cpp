// Decides whether a request is allowed. Anything that no rule allows is forbidden.
#include "authorizer.hpp"

#include "kube32/generated/api_rbac.hpp"
#include "kube32/generated/messages_requests.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::api {

namespace {

// "pods" or "pods/log".
std::string rule_target(const Call &call) {
    return cat(call.plural, call.subresource.empty() ? "" : "/", call.subresource);
}

// A "*" at the end of a pattern matches anything.
bool covers(const Value &patterns, std::string_view wanted) {
    for (const Value &item : patterns) {
        const std::string_view pattern = item.str();
        if (pattern.ends_with('*') ? wanted.starts_with(before_first(pattern, '*')) : wanted == pattern) {
            return true;
        }
    }
    return false;
}

bool allows(const Value &rule, const Call &call) {
    if (!call.is_resource) {
        return covers(rule["verbs"], call.verb == "head" ? "get" : call.verb) &&
               covers(rule["nonResourceURLs"], call.path);
    }
    return covers(rule["verbs"], call.verb) && covers(rule["apiGroups"], call.group) &&
           covers(rule["resources"], rule_target(call)) &&
           (!rule["resourceNames"] || rule["resourceNames"].contains(call.name));
}

} // namespace

Value grants_of(const Value &group) {
    static const std::string text = inflated(grants_by_group); // the result points into it
    return Value::wrap(text)[group];
}

Decision decide(const Call &call) {
    if (call.user.is_privileged()) {
        return true;
    }
    const std::string_view node = call.user.node();
    const Decision as_node = !node.empty() && call.is_resource ? decide_for_node(call, node) : false;
    const bool joins = call.is_virtual && call.plural == "join" && call.verb == "create";
    if (as_node.is_allowed || (joins && (call.user.name == names::user_join || !node.empty()))) {
        return true;
    }
    for (const Value &group : call.user.groups) {
        for (const Value &grant : grants_of(group)) {
            for (const Value &rule : grant["rules"]) {
                if (allows(rule, call)) {
                    return {true, cat("RBAC: allowed by ClusterRoleBinding \"", grant["binding"],
                                      "\" of ClusterRole \"", grant["role"], "\" to Group \"", group, "\"")};
                }
            }
        }
    }
    return as_node;
}

Failure forbidden(const Call &call, Arg why) {
    const char *colon = why.text().empty() ? "" : ": ";
    if (!call.is_resource) {
        return Failure(403, cat(say(text::requests::path_forbidden, call.user.name, call.verb, call.path),
                                colon, why))
            .with_details(Value::object());
    }
    const std::string &ns = call.resource == &resource_of(Kind::Namespace) ? call.name : call.ns;
    const std::string where =
        ns.empty() ? say(text::requests::cluster_scope) : say(text::requests::namespace_scope, ns);
    const std::string message = cat(say(text::requests::resource_forbidden, call.user.name, call.verb,
                                        rule_target(call), call.group, where),
                                    colon, why);
    const std::string_view name = call.name.empty() ? call.selected_name : call.name;
    return call.resource != nullptr ? forbidden_because(*call.resource, name, message)
                                    : forbidden_because(call.plural.c_str(), name, message);
}

Failure authorize(const Call &call) {
    const Decision decision = decide(call);
    return decision.is_allowed ? Failure() : forbidden(call, decision.reason);
}

} // namespace kube32::api
