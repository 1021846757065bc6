// Validates a pod or a pod template, with its rules for scheduling.
#include "checks.hpp"

namespace kube32::api {
namespace {

void check_toleration(const Cursor &toleration) {
    const Cursor key = toleration["key"], op = toleration["operator"], effect = toleration["effect"];
    const std::string_view value = toleration->str("value");
    key.check_if_set(syntax::qualified_name);
    if (!*key && *op != "Exists") {
        op.invalid(op->str(), validation::toleration_key);
    }
    if (*op == "Exists" && !value.empty()) {
        op.invalid(value, validation::toleration_value);
    } else if (!*op || *op == "Equal") {
        op.check(syntax::label_value, value);
    }
    if (toleration->has("tolerationSeconds") && *effect != "NoExecute") {
        effect.invalid(effect->str(), validation::toleration_effect);
    }
}

bool is_one_integer(const Value &values) {
    std::string_view digits = values.item(0).str();
    if (!consume(digits, "+")) {
        consume(digits, "-");
    }
    return values.size() == 1 && is_digits(digits) && digits.size() <= 18;
}

void check_node_term(const Cursor &term) {
    for (const Cursor &requirement : term.each("matchExpressions")) {
        requirement["key"].check_if_set(syntax::qualified_name);
        check_requirement_values(requirement);
        if (WordList("Gt Lt").has(requirement->str("operator")) &&
            !is_one_integer(requirement->at("values"))) {
            requirement["values"].required(validation::selector_one_number);
        }
    }
}

void check_scheduling(const Cursor &spec) {
    check_labels(spec["nodeSelector"]);
    for (const Cursor &toleration : spec.each("tolerations")) {
        check_toleration(toleration);
    }
    for (const Cursor &gate : spec.each("readinessGates")) {
        gate["conditionType"].check_if_set(syntax::qualified_name);
    }
    const Cursor affinity = spec["affinity.nodeAffinity"];
    for (const Cursor &term :
         affinity.each("requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms")) {
        check_node_term(term);
    }
    for (const Cursor &preferred : affinity.each("preferredDuringSchedulingIgnoredDuringExecution")) {
        preferred["weight"].check_between(1, 100);
        check_node_term(preferred["preference"]);
    }
}

} // namespace

void check_pod(const Cursor &pod) {
    check_volumes(pod);
    check_containers(pod);
    const Cursor spec = pod["spec"];
    spec["terminationGracePeriodSeconds"].check_not_negative();
    if (const Cursor deadline = spec["activeDeadlineSeconds"]; deadline.exists()) {
        deadline.check_between(1, INT32_MAX);
    }
    for (const std::string_view field : WordList("nodeName serviceAccountName priorityClassName")) {
        spec[field].check_if_set(syntax::subdomain);
    }
    spec["hostname"].check_if_set(syntax::label);
    spec["subdomain"].check_if_set(syntax::label);
    check_scheduling(spec);
    check_annotations(pod["metadata.annotations"]);
}

} // namespace kube32::api
