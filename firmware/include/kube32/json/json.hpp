// JSON texts, read where they lie (docs/internals/architecture.md, "JSON in the firmware").
//
// A reader of our own, on every target: cJSON keeps numbers as doubles and would change integers above 2^53,
// and its tree takes several times the text. This one takes 16 bytes a value.
#pragma once

#include "kube32/base/array.hpp"
#include "kube32/base/error.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace kube32 {

// A string as it is written in a JSON text, perhaps with escapes. It is known by what it says: "\u0061" is
// "a".
class JsonString {
  public:
    JsonString() = default;
    JsonString(std::string_view written, bool escaped) : written_(written), escaped_(escaped) {}

    bool empty() const { return written_.empty(); }
    // By bytes, as strings compare.
    int compare(const JsonString &other) const;
    void append_to(std::string &out) const;
    // What it says; `room` is used only where it has escapes.
    std::string_view text(std::string &room) const;

    std::string_view written() const { return written_; }
    bool is_escaped() const { return escaped_; }

    friend bool operator==(const JsonString &a, const JsonString &b) {
        return a.escaped_ || b.escaped_ ? a.compare(b) == 0 : a.written_ == b.written_;
    }
    friend bool operator==(const JsonString &a, std::string_view b) { return a == JsonString(b, false); }

  private:
    std::string_view written_;
    bool escaped_ = false;
};

// What a string says, in pieces: what stands without escapes, and single escapes decoded.
class JsonPieces {
  public:
    explicit JsonPieces(const JsonString &string) : rest_(string.written()), escaped_(string.is_escaped()) {}
    // The next piece, which lives until the next call; empty at the end.
    std::string_view next();

  private:
    std::string_view rest_;
    bool escaped_;
    char decoded_[4];
};

// A JSON text that was checked: syntax, UTF-8, depth. Values are known by number; 0 is the whole. Of members
// with one name the last counts, in the place of the first. The text is not copied and must outlive this.
class Json {
  public:
    enum class Type : uint8_t { null, boolean, number, string, array, object };
    static constexpr uint32_t none = 0xFFFFFF;

    // Error of kind argument that names the byte; of kind memory, also for 16 MiB and more.
    static Error parse(std::string_view text, Json &into);

    size_t size() const { return text_.size(); } // of the text
    // The text if JsonWriter would write it the same way, so that it can be copied whole; else nothing.
    std::string_view compact_text() const { return is_compact_ ? text_ : std::string_view(); }
    bool has_duplicates() const { return has_duplicates_; } // an object of the text repeats a name
    Type type(uint32_t value) const { return Type(nodes_[value].type); }
    bool is_container(uint32_t value) const { return type(value) >= Type::array; }
    // The member of an object; none when it is no object or has no such member.
    uint32_t member(uint32_t object, const JsonString &name) const;
    uint32_t member(uint32_t object, std::string_view name) const {
        return member(object, JsonString(name, false));
    }
    uint32_t member(uint32_t object, std::string_view first, std::string_view second) const {
        const uint32_t outer = member(object, first);
        return outer == none ? none : member(outer, second);
    }
    uint32_t first(uint32_t container) const { return is_container(container) ? nodes_[container].at : none; }
    uint32_t next(uint32_t value) const { return nodes_[value].is_last ? none : nodes_[value].next; }
    // The container of the last value in it; none for the whole. So a walk needs no stack.
    uint32_t parent_of_last(uint32_t value) const { return nodes_[value].next; }
    bool is_named(uint32_t value) const { return nodes_[value].name_at != 0; }
    JsonString name(uint32_t value) const;
    // A string, a number as it was written, true or false; else nothing.
    JsonString text(uint32_t value) const;
    // Where in the text a string, a number, true or false begins.
    size_t position(uint32_t value) const { return nodes_[value].at; }
    // Whether it says nothing: none, null, false, a zero, a string or container without content.
    bool is_empty(uint32_t value) const;
    // Whether two values say the same; members may stand in any order. `none` equals only `none`. Where
    // memory is short they count as different.
    static bool same(const Json &a, uint32_t x, const Json &b, uint32_t y) { return same(a, x, b, y, none); }
    // Whether two objects, each with a metadata.resourceVersion, say the same but for that.
    static bool same_content(const Json &a, const Json &b) {
        return same(a, 0, b, 0, a.member(0, "metadata", "resourceVersion"));
    }

  private:
    // `at`: where the text lies, or a container's first child; `bytes`: the text's, or a container's last
    // child. The last of a container has the container as its `next`. The length of the name is kept in three
    // parts.
    struct Node {
        uint32_t at : 24;
        uint32_t type : 3;
        uint32_t is_last : 1;
        uint32_t is_escaped : 1;
        uint32_t is_name_escaped : 1;
        uint32_t is_dropped : 1;
        uint32_t bytes : 24;
        uint32_t name_low : 8;
        uint32_t next : 24;
        uint32_t name_middle : 8;
        uint32_t name_at : 24;
        uint32_t name_high : 8;
    };
    static_assert(sizeof(Node) == 16);
    class Parser;

    static bool same(const Json &a, uint32_t x, const Json &b, uint32_t y, uint32_t ignored);
    bool members_by_name(uint32_t object, Array<uint32_t> &into) const;

    std::string_view text_;
    Array<Node, ScratchAllocator> nodes_;
    bool is_compact_ = false; // no whitespace, duplicate names, or escapes \/ and \u
    bool has_duplicates_ = false;
};

} // namespace kube32
