// Collects validation errors in the wording of Kubernetes' field errors.
//
//     Problems problems;
//     const Cursor pod(problems, object);
//     for (const Cursor &volume : pod.each("spec.volumes")) {
//         volume["name"].check_if_set(syntax::label);
//     }
//     return problems.failure(resource, name_of(object));
#pragma once

#include "kube32/api/admission/names.hpp"
#include "kube32/api/schema/diagnostics.hpp"
#include "kube32/api/schema/schemas.hpp"
#include "kube32/api/status.hpp"

namespace kube32::api {

class Problems {
  public:
    // `type` is Kubernetes' error type, such as "Invalid".
    void add(Arg path, const char *type, Arg message);
    size_t count() const { return causes_.count(); }
    // A 422 that lists the errors, if there are any.
    Failure failure(const Resource &resource, Arg name) const;

  private:
    Diagnostics causes_;
};

// A field of the object under validation, which may be missing. It refers to the cursor that it came from,
// so that its path is only formatted for an error: do not keep a child of a temporary.
class Cursor {
  public:
    Cursor(Problems &problems, const Value &object) : problems_(&problems), value_(&object) {}

    // The field at a dotted path.
    Cursor operator[](const char *path) const;
    Cursor operator[](std::string_view path) const;
    // An entry of a map, shown as map[key].
    Cursor entry(std::string_view key) const;
    // The same path with another value.
    Cursor with(const Value &value) const;
    class Items;
    // The items of the list at a path.
    Items each(const char *path) const;

    const Value &operator*() const { return *value_; }
    const Value *operator->() const { return value_; }
    bool exists() const { return !value_->is_null(); }
    std::string path() const;
    Problems &problems() const { return *problems_; }

    // Each of these adds an error.
    void required(Arg detail = "") const;
    void invalid(Arg detail) const;
    void invalid(Arg value, Arg detail) const;
    void forbidden(Arg detail) const;
    void duplicate() const;
    void not_found() const;
    void too_long(size_t limit) const;

    // These add an error if the value breaks a rule.
    void check(syntax::Rule &rule, std::string_view text) const;
    void check_if_set(syntax::Rule &rule) const;
    void check_set() const;
    void check_unset(Arg detail) const;
    // Adds the value, or the key that identifies it, to the array `seen`.
    void check_unique(Value &seen) const { check_unique(seen, *value_); }
    void check_unique(Value &seen, Arg key) const;
    // A missing value passes.
    void check_one_of(WordList allowed) const;
    // A missing value counts as 0.
    void check_between(int32_t low, int32_t high) const;
    void check_not_negative() const;
    // A missing value passes.
    void check_positive() const;
    void check_unchanged(const Value &old) const;

  private:
    void add(const char *type, const std::string &message) const;

    static constexpr int32_t no_index = -1, map_entry = -2;
    Problems *problems_;
    const Value *value_;
    const Cursor *parent_ = nullptr;
    std::string_view key_;
    int32_t index_ = no_index;
};

class Cursor::Items {
  public:
    explicit Items(const Cursor &list);
    Items begin() const { return *this; }
    std::nullptr_t end() const { return nullptr; }
    const Cursor &operator*() const { return item_; }
    void operator++();
    bool operator!=(std::nullptr_t) const { return item_.value_ != nullptr; }

  private:
    Cursor item_;
    MemberIterator<const Member> next_;
};

} // namespace kube32::api
