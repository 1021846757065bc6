// An object that is written into a text of its own.
#pragma once

#include "kube32/base/memory.hpp"
#include "kube32/json/writer.hpp"

#include <utility>

namespace kube32 {

class JsonText {
  public:
    // For a text that may become large. If memory is short, `take` returns an empty one.
    static constexpr struct Checked {
    } checked{};

    JsonText() : out_(sink_), json(sink_) {}
    explicit JsonText(Checked /*checked*/) : JsonText() { sink_.is_checked = true; }
    // Writes to another sink, and keeps no text.
    explicit JsonText(TextSink &sink) : out_(sink), json(sink) {}
    // Allocates a checked text at once, which takes half as much memory as letting it grow.
    void reserve(size_t bytes) { sink_.has_failed = !memory::has_room_for(sink_.text, bytes); }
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
    // A value that can `write` itself to a sink.
    template <class Value> void put_value(const Value &value) {
        json.text("");
        value.write(out_);
    }
    [[gnu::noinline]] std::string take() { return sink_.has_failed ? std::string() : std::move(sink_.text); }

  private:
    struct Sink final : TextSink {
        void put(std::string_view piece) override {
            has_failed = has_failed || (is_checked && !memory::has_room_for(text, piece.size()));
            text.append(has_failed ? std::string_view() : piece);
        }
        std::string text;
        bool is_checked = false;
        bool has_failed = false;
    } sink_;
    TextSink &out_;

  public:
    JsonWriter json;
};

} // namespace kube32
