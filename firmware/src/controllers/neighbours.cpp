#include "kube32/controllers/neighbours.hpp"

namespace kube32::controllers {

using namespace api;

namespace {

// Whether a term of a pod in `own_ns` selects another pod. A namespaceSelector covers all namespaces.
bool term_covers(const Value &term, std::string_view own_ns, std::string_view ns, const Value &labels) {
    const Value &spaces = term["namespaces"];
    return (term.has("namespaceSelector") || (spaces ? spaces.contains(ns) : ns == own_ns)) &&
           selects(term["labelSelector"], labels);
}

const Value &domain_of(const Value &node, const Value &term) {
    return labels_of(node)[term["topologyKey"]];
}

} // namespace

const Value &Neighbours::terms(const char *kind, bool required) const {
    return pod_.at("spec.affinity")[kind][required ? "requiredDuringSchedulingIgnoredDuringExecution"
                                                   : "preferredDuringSchedulingIgnoredDuringExecution"];
}

// A null node stands for any.
bool Neighbours::shares_domain(const Value &tenant, const Value &term, const Value &node) const {
    const Value &domain = domain_of(nodes_[tenant["node"]], term);
    return !domain.is_null() && (!node || domain == domain_of(node, term));
}

bool Neighbours::has_match(const Value &term, const Value &node) const {
    for (const Value &tenant : tenants_) {
        if (shares_domain(tenant, term, node) &&
            term_covers(term, namespace_of(pod_), tenant.str("ns"), tenant["labels"])) {
            return true;
        }
    }
    return false;
}

bool Neighbours::misses_company(const Value &node) const {
    for (const Value &term : terms("podAffinity", true)) {
        // The first of the pods that want to be near each other may go anywhere.
        const bool is_first = !has_match(term, Value::none()) &&
                              term_covers(term, namespace_of(pod_), namespace_of(pod_), labels_of(pod_));
        if (is_first ? domain_of(node, term).is_null() : !has_match(term, node)) {
            return true;
        }
    }
    return false;
}

bool Neighbours::avoids(const Value &node) const {
    for (const Value &term : terms("podAntiAffinity", true)) {
        if (has_match(term, node)) {
            return true;
        }
    }
    return false;
}

bool Neighbours::is_repelled(const Value &node) const {
    for (const Value &tenant : tenants_) {
        for (const Value &term : tenant["repels"]) {
            if (shares_domain(tenant, term, node) &&
                term_covers(term, tenant.str("ns"), namespace_of(pod_), labels_of(pod_))) {
                return true;
            }
        }
    }
    return false;
}

int Neighbours::liking(const Value &node) const {
    int sum = 0;
    for (const int sign : {1, -1}) {
        for (const Value &row : terms(sign > 0 ? "podAffinity" : "podAntiAffinity", false)) {
            if (has_match(row["podAffinityTerm"], node)) {
                sum += sign * int16_t(row["weight"].integer());
            }
        }
    }
    return sum;
}

} // namespace kube32::controllers
