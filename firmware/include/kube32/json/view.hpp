// A value in a JSON text, and the way to what lies in it. What is missing reads as nothing, however deep.
#pragma once

#include "kube32/base/string_arg.hpp"
#include "kube32/json/json.hpp"
#include "kube32/json/writer.hpp"

#include <cstdlib>

namespace kube32 {

// Aligned so that it stays in registers: see StringArg.
class alignas(8) JsonView {
  public:
    JsonView() = default;
    JsonView(const Json &json, uint32_t value) : json_(&json), value_(value) {}

    // Whether it is there, and not null.
    explicit operator bool() const { return value_ != Json::none && json_->type(value_) != Json::Type::null; }
    [[gnu::always_inline]] JsonView operator[](StringArg name) const { return member(*this, name); }
    // What a string says, a number as it is written, true or false.
    std::string text(StringArg otherwise = {}) const {
        std::string found;
        if (!*this || json_->is_container(value_)) {
            return std::string(std::string_view(otherwise));
        }
        json_->text(value_).append_to(found);
        return found;
    }
    bool is(StringArg text) const {
        return *this && !json_->is_container(value_) && json_->text(value_) == text;
    }
    int64_t number(int64_t otherwise = 0) const {
        return *this && json_->type(value_) == Json::Type::number
                   ? std::strtoll(std::string(json_->text(value_).written()).c_str(), nullptr, 10)
                   : otherwise;
    }
    // The value as JSON; nothing if it is missing.
    std::string json() const {
        std::string found;
        if (value_ != Json::none) {
            StringSink sink(found);
            JsonWriter writer(sink);
            copy_value(*json_, value_, writer);
        }
        return found;
    }

    // The members of an object, the elements of an array.
    class Iterator {
      public:
        Iterator(const Json *json, uint32_t value) : json_(json), value_(value) {}
        JsonView operator*() const { return {*json_, value_}; }
        Iterator &operator++() {
            value_ = json_->next(value_);
            return *this;
        }
        bool operator!=(const Iterator &other) const { return value_ != other.value_; }

      private:
        const Json *json_;
        uint32_t value_;
    };
    Iterator begin() const { return {json_, value_ == Json::none ? Json::none : json_->first(value_)}; }
    Iterator end() const { return {json_, Json::none}; }
    size_t size() const {
        size_t count = 0;
        for ([[maybe_unused]] const JsonView entry : *this) {
            count++;
        }
        return count;
    }
    // Of a member of an object.
    std::string name() const {
        std::string found;
        json_->name(value_).append_to(found);
        return found;
    }

  private:
    // By value, so that a chain of lookups stores nothing on the stack.
    [[gnu::noinline]] static JsonView member(JsonView of, StringArg name) {
        return of.value_ == Json::none ? of : JsonView(*of.json_, of.json_->member(of.value_, name));
    }

    const Json *json_ = nullptr;
    uint32_t value_ = Json::none;
};

} // namespace kube32
