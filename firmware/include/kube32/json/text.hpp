// An object that is written into a text of its own.
#pragma once

#include "kube32/json/writer.hpp"

#include <utility>

namespace kube32 {

class JsonText {
  public:
    JsonText() : sink_(text_), json(sink_) {}
    // A member with a text.
    void put(StringArg name, StringArg value) {
        json.name(name);
        json.string(value);
    }
    // A member that is an object; `json.end_object()` ends it.
    void begin(StringArg name) {
        json.name(name);
        json.begin_object();
    }
    std::string take() { return std::move(text_); }

  private:
    std::string text_;
    StringSink sink_;

  public:
    JsonWriter json;
};

} // namespace kube32
