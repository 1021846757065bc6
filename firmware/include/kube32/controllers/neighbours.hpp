// Pod affinity: which nodes a pod wants or avoids because of the pods that run there.
#pragma once

#include "kube32/api/objects.hpp"

namespace kube32::controllers {

// It refers to its arguments. `nodes` is an object of Nodes by name, `tenants` that of Load.
class Neighbours {
  public:
    Neighbours(const Value &pod, const Value &nodes, const Value &tenants)
        : pod_(pod), nodes_(nodes), tenants_(tenants) {}

    bool misses_company(const Value &node) const;
    bool avoids(const Value &node) const;
    bool is_repelled(const Value &node) const;
    // The sum of the weights of the preferred terms; those of anti-affinity are negative.
    int liking(const Value &node) const;

  private:
    const Value &terms(const char *kind, bool required) const;
    bool shares_domain(const Value &tenant, const Value &term, const Value &node) const;
    bool has_match(const Value &term, const Value &node) const;

    const Value &pod_;
    const Value &nodes_;
    const Value &tenants_;
};

} // namespace kube32::controllers
