// The entities in a driver's response to GET /describe, as in model/entities.py.
#pragma once

#include "settings.hpp"

namespace kube32::mqtt {

class Description {
  public:
    // Any JSON is valid. `body` must outlive the Description.
    explicit Description(const Value &body);

    // An array of {type, name, declared, prefix, features}. `features` has the reading or action for each,
    // whose name starts with `prefix`. Those for the whole Device come first, and inferred controls last.
    Value entities() const;
    bool can_set(std::string_view member) const { return settable_.has(member); }
    // The valid members of a declaration, with those that `ranges` and `classes` give.
    Value declared(std::string_view name) const;
    const Value &body() const { return body_; }
    // contract/entities.yaml
    const Value &table() const { return table_; }

  private:
    // Whether the driver has what a type or a feature with this name needs.
    bool supports(const Value &kind, std::string_view name) const;
    void add_features(Value &entity, const Value &kind, std::string_view name) const;
    Value of_reading(std::string_view name) const;

    const Value &body_;
    Value table_, settable_, buttons_;
};

} // namespace kube32::mqtt
