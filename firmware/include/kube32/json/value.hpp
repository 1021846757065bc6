// A JSON value that can be read, built and edited, with value semantics.
//
// A Value shares the text that it was parsed from. A container is split into its members only when one of
// them is read, so copying, comparing and serializing the parts that nobody edited costs next to nothing.
//
// Values allocate with `new`, which does not fail (base/memory.hpp). Whoever starts a request or a controller
// pass checks for memory first; code that uses Values has no allocation failures to handle.
#pragma once

#include "kube32/base/error.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>

namespace kube32 {

class Value;
class Member;
namespace detail {
struct PackedArgs;
}

// A function argument that is a string, an integer, a bool, null or a Value. It refers to its source, so it
// is only for parameters of plain functions: never store one or pass one to a coroutine.
// It is aligned so that it stays in registers (base/string_arg.hpp).
class alignas(8) Arg {
  public:
    [[gnu::always_inline]] Arg(std::nullptr_t) : data_(nullptr), tag_(null_tag) {}
    [[gnu::always_inline]] Arg(const char *text) : data_(text), tag_(c_string_tag) {}
    [[gnu::always_inline]] Arg(std::string_view text) : data_(text.data()), tag_(intptr_t(text.size())) {}
    [[gnu::always_inline]] Arg(const std::string &text) : data_(&text), tag_(string_tag) {}
    [[gnu::always_inline]] Arg(const Text<0> &text) : Arg(text.text) {}
    [[gnu::always_inline]] Arg(const Value &value) : data_(&value), tag_(value_tag) {}
    [[gnu::always_inline]] Arg(Value &&value) : data_(&value), tag_(moved_tag) {}
    template <class T, std::enable_if_t<std::is_integral_v<T> && !std::is_same_v<T, char>, int> = 0>
    [[gnu::always_inline]] Arg(const T &number) {
        if constexpr (sizeof(T) > sizeof data_) {
            data_ = &number;
            tag_ = wide_tag;
        } else {
            data_ = reinterpret_cast<const void *>(intptr_t(number));
            tag_ = std::is_same_v<T, bool> ? bool_tag : std::is_signed_v<T> ? signed_tag : unsigned_tag;
        }
    }

    // The string, or the text of a scalar Value; "" for anything else.
    std::string_view text() const;
    // Appends a string as it is, and anything else as JSON. A null Value appends nothing.
    void append_to(std::string &out) const;

  private:
    friend class Value;
    friend struct detail::PackedArgs;
    enum : intptr_t {
        c_string_tag = -1,
        string_tag = -2,
        value_tag = -3,
        moved_tag = -4,
        null_tag = -5,
        bool_tag = -6,
        signed_tag = -7,
        unsigned_tag = -8,
        wide_tag = -9,
        view_tag = -10, // these two only in PackedArgs
        arg_tag = -11,
    };
    const void *data_;
    intptr_t tag_; // not negative: the length of a string
};

struct SharedText;

template <class M> class MemberIterator {
  public:
    explicit MemberIterator(M *at) : at_(at) {}
    M &operator*() const { return *at_; }
    MemberIterator &operator++() {
        at_ = at_->next_;
        return *this;
    }
    bool operator!=(const MemberIterator &other) const { return at_ != other.at_; }

  private:
    M *at_;
};

// A `key` is the name of one member. A `path` is a literal of keys separated by dots: "spec.nodeName".
// References and string_views stay valid until that member, or one above it, is replaced or erased.
class Value {
  public:
    enum class Type : uint8_t { null, boolean, number, string, array, object };

    constexpr Value() = default;
    explicit Value(Arg from);
    Value(const Value &other);
    Value(Value &&other) noexcept;
    Value &operator=(const Value &other);
    Value &operator=(Value &&other) noexcept;
    ~Value();

    static Value object();
    static Value array();
    // The null that missing members read as.
    static const Value &none();
    // Parses untrusted text. Errors: argument (syntax, api_json_depth, api_json_values), memory.
    static Error parse(std::string_view text, Value &into);
    // Wraps compact, valid JSON without copying it. `owner` contains the text; nullptr for static text.
    static Value wrap(std::string_view text, const SharedText *owner = nullptr);

    // --- reading: whatever is missing or has another type reads as null, "" or 0 ---

    Type type() const { return type_; }
    bool is_null() const { return type_ == Type::null; }
    bool is_bool() const { return type_ == Type::boolean; }
    bool is_number() const { return type_ == Type::number; }
    bool is_integer() const; // no fraction or exponent, and within int64_t
    bool is_string() const { return type_ == Type::string; }
    bool is_array() const { return type_ == Type::array; }
    bool is_object() const { return type_ == Type::object; }
    // As in Python: null, false, 0, "", [] and {} are false.
    explicit operator bool() const;

    const Value &operator[](Arg key) const;
    template <size_t Size> [[gnu::always_inline]] const Value &operator[](const char (&key)[Size]) const {
        return member(key);
    }
    const Value &operator[](int) const = delete; // use item()
    const Value &at(const char *path) const;
    const Value &item(size_t index) const;
    bool has(Arg key) const; // also if the member is null
    // A string, a number as it was written, "true" or "false".
    std::string_view str() const;
    std::string_view str(const char *path) const;
    int64_t integer(int64_t otherwise = 0) const;
    // Whether the value at `path` equals `value`.
    bool is(const char *path, Arg value) const;
    // The number of members or items.
    size_t size() const;
    // Whether an item equals `value`.
    bool contains(Arg value) const;
    // The first item whose member `key` equals `value`: conditions.find("type", "Ready").
    const Value &find(Arg key, Arg value) const;
    // Deep equality; the order of an object's members does not matter.
    bool equals(Arg other) const;
    template <class T>
    bool operator==(const T &other) const
        requires(!std::is_base_of_v<Value, T>)
    {
        return equals(other);
    }
    bool operator==(const Value &other) const { return equals(other); }

    // for (const Member &label : labels) { label.key(); label.str(); }
    MemberIterator<const Member> begin() const { return MemberIterator<const Member>(first()); }
    MemberIterator<const Member> end() const { return MemberIterator<const Member>(nullptr); }

    // Whether this comes from parse(), of a text that repeats no key.
    bool had_unique_keys() const;

    // Compact JSON.
    std::string dump() const;
    void dump(std::string &out) const;
    size_t dump_size() const;
    // The same without a copy, if this is a container that was never edited; otherwise "".
    std::string_view shared_text() const;
    // The same with the members of all objects sorted by key.
    std::string dump_sorted() const;

    // --- editing: a value of another type first becomes an empty object or array ---

    // The member, which is added as null if it is missing: pod.edit("spec").set("nodeName", node).
    Value &edit(Arg key);
    Value &edit_at(const char *path);
    // The member; nullptr if it is missing or null. Adds nothing.
    Value *edit_if(Arg key);
    Value *edit_if_at(const char *path);
    Value *edit_item(size_t index);
    // These return the member.
    Value &set(Arg key, Arg value);
    Value &set_at(const char *path, Arg value);
    Value &set_default(Arg key, Arg value); // if it is missing or null
    // Sets a value that is true, and erases the member otherwise.
    void set_or_erase(Arg key, Arg value);
    // Sets each member of `other`.
    void update(const Value &other);
    bool erase(Arg key);
    bool erase_at(const char *path);
    // Erases the member and returns it.
    Value take(Arg key);
    Value &push(Arg value);
    Value &insert(size_t index, Arg value);
    void erase_item(size_t index);
    // Erases all items that equal `value`.
    void remove(Arg value);
    // Stable. The default order is by key for an object and by str() for an array.
    void sort(bool (*less)(const Member &, const Member &) = nullptr);

    // for (Member &container : pod.edit_each("spec.containers")). Adds nothing. The loop may erase the
    // current member.
    class Editor {
      public:
        explicit Editor(Member *at);
        Member &operator*() const { return *at_; }
        Editor &operator++() { return *this = Editor(next_); }
        bool operator!=(std::nullptr_t) const { return at_ != nullptr; }
        Editor begin() const { return *this; }
        std::nullptr_t end() const { return nullptr; }

      private:
        Member *at_;
        Member *next_;
    };
    Editor edit_each(const char *path = "");
    void erase_member(const Value &member);

  private:
    friend class Arg;
    friend struct ValueInternals;
    const Member *first() const;
    const Value &member(const char *key) const;

    // Reading splits containers and decodes escapes, which does not change the value.
    mutable const SharedText *owner_ = nullptr;
    mutable const char *text_ = nullptr;
    mutable Member *members_ = nullptr;
    mutable uint32_t bytes_ = 0;
    Type type_ = Type::null;
    mutable uint8_t flags_ = 0;
};

// A member of an object or an item of an array.
class Member : public Value {
  public:
    std::string_view key() const { return {key_, key_bytes_}; }
    using Value::operator=;
    Member(const Member &) = delete; // copy it into a Value
    Member &operator=(const Member &other) {
        Value::operator=(other);
        return *this;
    }

  private:
    friend class Value;
    friend struct ValueInternals;
    template <class> friend class MemberIterator;
    Member() = default;

    uint16_t key_bytes_ = 0;
    const char *key_ = nullptr;
    Member *next_ = nullptr;
};

// What a JSON text needs as a Value.
struct JsonExtent {
    explicit JsonExtent(std::string_view text);
    // Error of kind argument beyond api_json_depth or api_json_values, or with an overlong key.
    Error check() const;
    size_t values = 1; // an empty container counts twice
    size_t containers = 0;
    size_t depth = 0;
    size_t key_bytes = 0; // of the longest key
};

namespace detail {
Value make_json(const char *form, const Arg *args, size_t count);
std::string cat(const Arg *args, size_t count);
std::string say(std::string_view text, const Arg *args, size_t count);

// Passes each argument as one word, and all of their types as one constant. Building an array of Args takes
// twice as much code, so that is done once for each number of arguments, and not at each call.
struct PackedArgs {
    static constexpr size_t tag_bits = 4, capacity = 32 / tag_bits;
    static constexpr bool holds(size_t count) { return count > 0 && count <= capacity; }

    // The Arg for `from`, with a tag that depends only on its type.
    template <class T> [[gnu::always_inline]] static Arg of(T &&from) {
        using Plain = std::remove_cvref_t<T>;
        if constexpr (std::is_same_v<Plain, Text<0>>) {
            return of(from.text);
        } else if constexpr (std::is_same_v<Plain, std::string_view> || std::is_same_v<Plain, Arg>) {
            Arg pointer(nullptr);
            pointer.data_ = &from;
            pointer.tag_ = std::is_same_v<Plain, Arg> ? Arg::arg_tag : Arg::view_tag;
            return pointer;
        } else {
            return Arg(std::forward<T>(from));
        }
    }
    template <class T> [[gnu::always_inline]] static const void *word(T &&from) {
        return of(std::forward<T>(from)).data_;
    }
    // The last argument's tag is in the lowest bits.
    template <class... Args> [[gnu::always_inline]] static uint32_t tags(Args &&...args) {
        uint32_t all = 0;
        ((all = all << tag_bits | uint32_t(-of(std::forward<Args>(args)).tag_)), ...);
        return all;
    }
    // Completes Args that hold only their words.
    static void unpack(uint32_t tags, Arg *args, size_t count);

    template <class... Words>
    [[gnu::noinline]] static Value make_json(const char *form, uint32_t tags, Words... words) {
        Arg all[] = {Arg(static_cast<const char *>(words))...};
        unpack(tags, all, sizeof...(Words));
        return detail::make_json(form, all, sizeof...(Words));
    }
    template <class... Words> [[gnu::noinline]] static std::string cat(uint32_t tags, Words... words) {
        Arg all[] = {Arg(static_cast<const char *>(words))...};
        unpack(tags, all, sizeof...(Words));
        return detail::cat(all, sizeof...(Words));
    }
    template <class... Words>
    [[gnu::noinline]] static std::string say(const char *text, size_t size, uint32_t tags, Words... words) {
        Arg all[] = {Arg(static_cast<const char *>(words))...};
        unpack(tags, all, sizeof...(Words));
        return detail::say({text, size}, all, sizeof...(Words));
    }
};
} // namespace detail

// Builds a value from a literal in which each $ outside of strings is the next argument, as a value or a key.
// Keys of letters and digits need no quotes, and 'single quotes' make strings. A member or item whose value
// is ? is left out if the argument is false.
//     make_json("{kind:'Pod',metadata:{name:$,namespace:?,labels:{$:$}}}", name, ns, label, "x")
template <class... Args> [[gnu::always_inline]] inline Value make_json(const char *form, Args &&...args) {
    if constexpr (sizeof...(Args) == 0) {
        return detail::make_json(form, nullptr, 0);
    } else if constexpr (detail::PackedArgs::holds(sizeof...(Args))) {
        using Packed = detail::PackedArgs;
        return Packed::make_json(form, Packed::tags(std::forward<Args>(args)...),
                                 Packed::word(std::forward<Args>(args))...);
    } else {
        const Arg all[] = {Arg(std::forward<Args>(args))...};
        return detail::make_json(form, all, sizeof...(Args));
    }
}

// Concatenates: cat("spec.containers[", index, "].name").
template <class... Args> [[gnu::always_inline]] inline std::string cat(const Args &...args) {
    using Packed = detail::PackedArgs;
    if constexpr (Packed::holds(sizeof...(Args))) {
        return Packed::cat(Packed::tags(args...), Packed::word(args)...);
    } else {
        const Arg all[] = {Arg(args)...};
        return detail::cat(all, sizeof...(Args));
    }
}

// Like words(), but takes Values too and needs less code at the call site. It shortens very long strings.
template <size_t Fields, class... Args>
[[gnu::always_inline]] inline std::string say(const Text<Fields> &text, const Args &...args) {
    static_assert(sizeof...(Args) == Fields, "each placeholder needs an argument");
    if constexpr (Fields == 0) {
        return detail::say(text.text, nullptr, 0);
    } else if constexpr (detail::PackedArgs::holds(Fields)) {
        using Packed = detail::PackedArgs;
        return Packed::say(text.text.data(), text.text.size(), Packed::tags(args...), Packed::word(args)...);
    } else {
        const Arg all[] = {Arg(args)...};
        return detail::say(text.text, all, Fields);
    }
}

// The items of an array, as cat() shows them, with a separator between them.
std::string join(const Value &items, std::string_view separator);

} // namespace kube32
