// The label and field selectors of a list or a watch.
#pragma once

#include "kube32/api/status.hpp"

namespace kube32::api {

class Selector {
  public:
    // 400 if either is malformed.
    Failure parse(const Resource &resource, std::string_view labels, std::string_view fields);
    bool matches(const Value &object) const;
    bool is_empty() const { return !labels_ && !fields_; }

  private:
    Value labels_; // an array of [key, operator, values]
    Value fields_; // an array of [path, is_equal, value]
};

} // namespace kube32::api
