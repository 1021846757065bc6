// A bounded list of errors or warnings. A small request can have thousands, which must not fill the heap.
#pragma once

#include "kube32/json/value.hpp"

namespace kube32::api {

class Diagnostics {
  public:
    // Keeps the item while the total is within cluster_diagnostic_bytes. Further ones are only counted.
    void add(Arg item);
    const Value &kept() const { return kept_; }
    size_t count() const { return count_; }
    // The sentence that says how many were left out; "" if none were.
    std::string omitted() const;
    // Appends the items and that sentence to an array.
    void append_to(Value &list) const;

  private:
    Value kept_;
    size_t count_ = 0;
    size_t bytes_ = 0;
};

} // namespace kube32::api
