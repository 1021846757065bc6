// A value in packed JSON (packed.hpp), and the way to what lies in it. What is missing reads as nothing,
// however deep.
#pragma once

#include "kube32/base/string_arg.hpp"
#include "kube32/json/json.hpp"
#include "kube32/json/writer.hpp"

#include <cstdlib>

namespace kube32 {

class JsonView {
  public:
    JsonView() = default;
    // `token`: a value, or the name before it. The tokens must outlive the view.
    explicit JsonView(const uint8_t *token) : token_(token) {}

    // Whether it is there, and not null.
    explicit operator bool() const;
    bool is_object() const;
    [[gnu::always_inline]] JsonView operator[](StringArg name) const { return member(*this, name); }
    // What a string says, a number as it is written, true or false.
    std::string text(StringArg otherwise = {}) const;
    bool is(StringArg text) const;
    int64_t number(int64_t otherwise = 0) const;
    // The value as JSON; nothing if it is missing.
    std::string json() const;
    void write(TextSink &sink) const;

    // The members of an object, the elements of an array.
    class Iterator {
      public:
        explicit Iterator(const uint8_t *token) : token_(token) {}
        JsonView operator*() const { return JsonView(token_); }
        Iterator &operator++();
        bool operator!=(const Iterator &other) const { return token_ != other.token_; }

      private:
        const uint8_t *token_;
    };
    Iterator begin() const;
    Iterator end() const { return Iterator(nullptr); }
    size_t size() const;
    // Of a member of an object.
    std::string name() const;

  private:
    // By value, so that a chain of lookups stores nothing on the stack.
    static JsonView member(JsonView of, StringArg name);
    const uint8_t *value() const;

    const uint8_t *token_ = nullptr;
};

} // namespace kube32
