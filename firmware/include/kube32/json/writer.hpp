// Writes JSON piece by piece, without building it in memory: compact, with as few escapes as JSON wants.
#pragma once

#include "kube32/base/string_arg.hpp"
#include "kube32/json/json.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace kube32 {

// Where text goes.
class TextSink {
  public:
    virtual ~TextSink() = default;
    virtual void put(std::string_view piece) = 0;
};

class StringSink final : public TextSink {
  public:
    explicit StringSink(std::string &into) : into_(into) {}
    void put(std::string_view piece) override { into_.append(piece); }

  private:
    std::string &into_;
};

// A place of a fixed size. What does not fit is left out, and said.
class PlaceSink final : public TextSink {
  public:
    PlaceSink(char *place, size_t bytes) : place_(place), bytes_(bytes) {}
    void put(std::string_view piece) override;
    size_t size() const { return size_; }
    bool fits() const { return fits_; }

  private:
    char *place_;
    size_t bytes_;
    size_t size_ = 0;
    bool fits_ = true;
};

// Commas are set by itself; that brackets match and members have names is the caller's part.
class JsonWriter {
  public:
    explicit JsonWriter(TextSink &sink) : sink_(sink) {}

    void begin_object() { begin("{"); }
    void end_object() { end("}"); }
    void begin_array() { begin("["); }
    void end_array() { end("]"); }
    void name(const JsonString &name);
    void name(StringArg text);

    void string(const JsonString &text);
    void string(StringArg text);
    void number(uint64_t value);
    void number(int64_t value);
    void boolean(bool value) { text(value ? "true" : "false"); }
    void null() { text("null"); }
    // A time as Kubernetes writes it, to the second, or to the microsecond (MicroTime).
    void time(int64_t unix_s);
    void micro_time(int64_t unix_us);
    // A value that is JSON already.
    void text(std::string_view json);
    // The next piece of the value that `text` began.
    void more_text(std::string_view json) { put(json); }

    // Bytes written so far.
    size_t size() const { return size_; }

  private:
    void put(std::string_view piece) {
        sink_.put(piece);
        size_ += piece.size();
    }
    void separate() {
        if (needs_comma_) {
            put(",");
        }
        needs_comma_ = false;
    }
    void begin(std::string_view bracket) {
        separate();
        put(bracket);
    }
    void end(std::string_view bracket) {
        put(bracket);
        needs_comma_ = true;
    }
    void quoted(const JsonString &text);

    TextSink &sink_;
    size_t size_ = 0;
    bool needs_comma_ = false;
};

// Writes a value of a text that was read.
void copy_value(const Json &json, uint32_t value, JsonWriter &out);

} // namespace kube32
