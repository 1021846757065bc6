// The one error type: the kind and the cause of a failure, on which code branches, and the sentence that a
// user reads. Texts come from the contract.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

namespace kube32 {

enum class ErrorKind : uint8_t {
    none,
    refused,  // input that is not taken: a module, a snapshot, a journal image
    argument, // a request that makes no sense
    conflict, // a precondition of a write does not hold
    full,     // no room left
    io,       // a device or a file failed
    cut,      // a connection ended early: nobody knows what the other side has done
    memory,   // the heap gives no more
    trap,     // a pod's call ended early
};

// What callers must tell apart within a kind.
enum class ErrorCause : uint8_t {
    none,
    connection_refused,
    address_in_use,
    socket_memory,         // this node could not allocate a socket
    tls,                   // a handshake failed for another cause than the next two
    tls_memory,            // this node could not allocate a TLS session
    untrusted_certificate, // the peer is not of a trusted CA, or has another name
    truncated_json,
    partial_store, // the store could not load all of its journal
    exit_code,     // a container ended itself, and the message only repeats its code
    // These pass between machines, and contract/messages/causes.yaml describes them.
    plaintext_refused,
    memory_limit,
    node_limit,
    restore_trapped,
    invalid_snapshot,
    input_missing,
    not_running,
    outbound_call,
    no_listener,
    state_too_large,
    out_of_memory,
};

// A text of the contract with `Fields` places to fill, in the order in which its {names} first stand in it.
// In `text` a place is one byte 1 + its number. A text with places is also shortened: see `append_expanded`.
template <size_t Fields> struct Text {
    std::string_view text;
};

// What fills one place of a Text.
class Field {
  public:
    Field(std::string_view text) : text_(text) {}
    Field(const char *text) : text_(text) {}
    Field(const std::string &text) : text_(text) {}
    Field(unsigned value) : number_(value), kind_(Kind::number) {}
    Field(unsigned long value) : number_(value), kind_(Kind::number) {}
    Field(unsigned long long value) : number_(value), kind_(Kind::number) {}
    Field(int value) : Field(static_cast<long long>(value)) {}
    Field(long value) : Field(static_cast<long long>(value)) {}
    Field(long long value)
        : number_(value < 0 ? 0 - static_cast<uint64_t>(value) : static_cast<uint64_t>(value)),
          kind_(value < 0 ? Kind::negative : Kind::number) {}

    void append_to(std::string &out) const;

  private:
    enum class Kind : uint8_t { text, number, negative };
    union {
        std::string_view text_;
        uint64_t number_;
    };
    Kind kind_ = Kind::text;
};

// Appends a byte of a Text that is no place. One above 127 stands for several characters.
void append_expanded(std::string &out, char byte);

// A text with its places filled in.
std::string filled(std::string_view text, const Field *fields, size_t count);

template <size_t Fields>
std::string filled(const Text<Fields> &text, const std::array<Field, Fields> &fields) {
    return filled(text.text, fields.data(), Fields);
}

inline std::string filled(const Text<0> &text) {
    return std::string(text.text);
}

// Small enough to be returned by value; move-only. A default Error says that nothing failed. One with a fixed
// text takes no memory, so it can say that there is none.
class [[nodiscard]] Error {
  public:
    Error() = default;
    Error(ErrorKind kind, const std::string &text);
    template <size_t Size>
    Error(ErrorKind kind, const char (&text)[Size]) : text_(text), bytes_(Size - 1), kind_(kind) {}
    template <size_t Size> Error(ErrorKind kind, char (&text)[Size]) = delete; // it would not last
    Error(Error &&other) noexcept;
    Error &operator=(Error &&other) noexcept;
    ~Error() { give_back(); }

    // Error::of(ErrorKind::refused, text::refusals::version, version, supported)
    template <size_t Fields, class... Values>
    static Error of(ErrorKind kind, const Text<Fields> &text, const Values &...values) {
        static_assert(sizeof...(Values) == Fields, "each place of the text is filled");
        if constexpr (Fields == 0) {
            return fixed(kind, text.text);
        } else {
            const Field fields[] = {Field(values)...};
            return Error(kind, filled(text.text, fields, Fields));
        }
    }

    // Error(ErrorKind::io, text).with_cause(ErrorCause::tls)
    Error with_cause(ErrorCause cause) &&;

    explicit operator bool() const { return kind_ != ErrorKind::none; }
    ErrorKind kind() const { return kind_; }
    ErrorCause cause() const { return cause_; }
    std::string_view text() const { return {text_, bytes_}; }

  private:
    static Error fixed(ErrorKind kind, std::string_view text);
    void give_back();

    const char *text_ = nullptr;
    uint32_t bytes_ = 0;
    ErrorKind kind_ = ErrorKind::none;
    ErrorCause cause_ = ErrorCause::none;
    bool is_owner_ = false;
};
static_assert(sizeof(Error) == sizeof(char *) + 8, "most coroutine frames hold one");

} // namespace kube32
