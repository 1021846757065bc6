// Values from text and as text.
#include "value_internals.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/formats/utf8.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/json/strings.hpp"
#include "kube32/json/writer.hpp"

#include <algorithm>
#include <cstring>

namespace kube32 {

constexpr size_t long_text_bytes = 4096;

JsonExtent::JsonExtent(std::string_view text) {
    size_t open = 0, string_bytes = 0;
    for (const char *at = text.data(), *end = at + text.size(); at != end;) {
        const char c = *at++;
        if (c == '"') {
            string_bytes = size_t(closing_quote(at, end) - at);
            at += string_bytes;
            at += at != end;
        } else if (c == ':') {
            key_bytes = std::max(key_bytes, string_bytes);
        } else if (c == '{' || c == '[') {
            depth = std::max(depth, ++open);
            values++;
            containers++;
        } else if (c == '}' || c == ']') {
            open -= open > 0;
        } else {
            values += c == ',';
        }
    }
}

Error JsonExtent::check() const {
    if (depth > limits::api_json_depth) {
        return Error(ErrorKind::argument,
                     cat("nested too deeply: the limit is ", limits::api_json_depth, " levels"));
    }
    // Keys are copied into paths and messages without a check for memory. No valid key is nearly as long.
    if (key_bytes > long_text_bytes) {
        return Error(ErrorKind::argument, cat("a key is too long: the limit is ", long_text_bytes, " bytes"));
    }
    if (values > limits::api_json_values) {
        return Error(ErrorKind::argument,
                     cat("too many JSON values: the limit is ", limits::api_json_values));
    }
    return {};
}

Error Value::parse(std::string_view text, Value &into) {
    if (Error error = JsonExtent(text).check()) {
        return error;
    }
    Json json;
    if (Error error = Json::parse(text, json)) {
        const bool is_truncated = error.cause() == ErrorCause::truncated_json;
        return is_truncated ? Error(ErrorKind::argument, "unexpected end of JSON input") : std::move(error);
    }
    if (!memory::has_room(memory::Work::keeps, text.size() + sizeof(SharedText))) {
        return Error::of(ErrorKind::memory, text::store::memory);
    }
    // The copy is compact and has no duplicate keys, so it is never longer.
    const Value block;
    PlaceSink sink(ValueInternals::allocate(block, text.size()), text.size());
    JsonWriter writer(sink);
    copy_value(json, 0, writer);
    into = wrap({block.text_, sink.size()}, block.owner_);
    into.flags_ |= json.has_duplicates() ? 0 : ValueInternals::unique_keys;
    return {};
}

// Without a string it only counts.
struct ValueInternals::Output final : TextSink {
    explicit Output(std::string *text, bool sorts = false) : into(text), is_sorted(sorts) {}
    void put(std::string_view piece) override {
        size += piece.size();
        if (into != nullptr) {
            into->append(piece);
        }
    }
    // Error messages quote what a client sent, which need not be UTF-8.
    [[gnu::noinline]] void quote(std::string_view text) {
        const char *special = text.data(), *const end = special + text.size();
        while (special != end && int8_t(*special) > '"' && *special != '\\') {
            special++;
        }
        if (special == end) { // most keys and many strings
            size += text.size() + 2;
            if (into != nullptr) {
                (*into += '"').append(text) += '"';
            }
            return;
        }
        std::string repaired;
        if (!is_utf8(text)) {
            for (const char &c : text) {
                repaired += uint8_t(c) < 0x80 ? std::string_view(&c, 1) : "\xEF\xBF\xBD";
            }
            text = repaired;
        }
        JsonWriter(*this).string(text);
    }
    std::string *into;
    bool is_sorted;
    size_t size = 0;
};

void ValueInternals::dump(const Value &value, Output &out) {
    if (value.is_null()) {
        out.put("null");
    } else if (value.flags_ & verbatim) {
        out.put({value.text_ - 1, value.bytes_ + 2});
    } else if (value.is_string()) {
        out.quote(value.str());
    } else if (value.type_ < Value::Type::array || !(value.flags_ & edited || out.is_sorted)) {
        out.put(text(value));
    } else {
        if (out.is_sorted && value.is_object()) {
            const_cast<Value &>(value).sort(); // it belongs to dump_sorted()
        }
        out.put(value.is_object() ? "{" : "[");
        for (const Member &member : value) {
            if (value.is_object()) {
                out.quote(member.key());
                out.put(":");
            }
            dump(member, out);
            if (member.next_ != nullptr) {
                out.put(",");
            }
        }
        out.put(value.is_object() ? "}" : "]");
    }
}

void Value::dump(std::string &out) const {
    ValueInternals::Output output(&out);
    ValueInternals::dump(*this, output);
}

std::string Value::dump() const {
    std::string out;
    out.reserve(dump_size());
    dump(out);
    return out;
}

size_t Value::dump_size() const {
    ValueInternals::Output output(nullptr);
    ValueInternals::dump(*this, output);
    return output.size;
}

std::string Value::dump_sorted() const {
    std::string out;
    out.reserve(dump_size());
    ValueInternals::Output output(&out, true);
    Value copy(*this);
    ValueInternals::dump(copy, output);
    return out;
}

// The literal of make_json(). A mistake in it is a bug, and aborts.
struct ValueInternals::Form {
    const char *at;
    const Arg *args;
    const Arg *args_end;

    char peek() {
        at += std::strspn(at, " \n,:");
        if (*at == 0) {
            std::abort();
        }
        return *at;
    }
    Arg argument() {
        if (args == args_end) {
            std::abort();
        }
        at++;
        return *args++;
    }
    // A string without escapes, or a bare key.
    std::string_view word() {
        const bool is_quoted = *at == '\'' || *at == '"';
        const char end[] = {is_quoted ? *at++ : ':', 0};
        const std::string_view found(at, std::strcspn(at, end));
        at += found.size() + is_quoted;
        return found;
    }
};

bool ValueInternals::build(Form &form, Value &into) {
    const char first = form.peek();
    if (first == '$' || first == '?') {
        into = Value(form.argument());
        return first == '$' || bool(into);
    }
    if (first == '\'' || first == '"') {
        const std::string_view word = form.word();
        into.type_ = Value::Type::string;
        into.text_ = word.data();
        into.bytes_ = uint32_t(word.size());
    } else if (first == '{' || first == '[') {
        form.at++;
        Member **link = open_as(into, first == '{' ? Value::Type::object : Value::Type::array);
        for (char next = form.peek(); next != '}' && next != ']'; next = form.peek()) {
            *link = first == '['  ? new_member({}, false)
                    : next == '$' ? new_member(form.argument().text(), true)
                                  : new_member(form.word(), false);
            if (build(form, **link)) {
                link = &(*link)->next_;
            } else {
                unlink(link);
            }
        }
        form.at++;
    } else {
        form.at = scan(into, form.at, nullptr);
    }
    return true;
}

Value detail::make_json(const char *form, const Arg *args, size_t count) {
    ValueInternals::Form reader{form, args, args + count};
    Value made;
    ValueInternals::build(reader, made);
    return made;
}

std::string_view Arg::text() const {
    switch (tag_) {
    case c_string_tag:
        return static_cast<const char *>(data_);
    case string_tag:
        return *static_cast<const std::string *>(data_);
    case value_tag:
    case moved_tag:
        return static_cast<const Value *>(data_)->str();
    default:
        return tag_ > 0 ? std::string_view(static_cast<const char *>(data_), size_t(tag_)) : "";
    }
}

void Arg::append_to(std::string &out) const {
    const auto *value = static_cast<const Value *>(data_);
    if (tag_ == signed_tag) {
        Field(reinterpret_cast<intptr_t>(data_)).append_to(out);
    } else if (tag_ == unsigned_tag) {
        Field(reinterpret_cast<uintptr_t>(data_)).append_to(out);
    } else if (tag_ == wide_tag) {
        Field(*static_cast<const int64_t *>(data_)).append_to(out);
    } else if (tag_ == bool_tag || tag_ == null_tag) {
        Value(*this).dump(out);
    } else if ((tag_ == value_tag || tag_ == moved_tag) && value->type() >= Value::Type::array) {
        value->dump(out);
    } else {
        out += text();
    }
}

void detail::PackedArgs::unpack(uint32_t tags, Arg *args, size_t count) {
    for (; count > 0; tags >>= tag_bits) {
        Arg *arg = &args[--count];
        arg->tag_ = -intptr_t(tags % (1U << tag_bits));
        if (arg->tag_ == Arg::view_tag) {
            *arg = Arg(*static_cast<const std::string_view *>(arg->data_));
        } else if (arg->tag_ == Arg::arg_tag) {
            *arg = *static_cast<const Arg *>(arg->data_);
        }
    }
}

std::string detail::cat(const Arg *args, size_t count) {
    std::string out;
    size_t bytes = 0;
    for (size_t i = 0; i < count; i++) {
        bytes += args[i].text().size();
    }
    // With a margin for numbers, since growing would double a long string.
    out.reserve(bytes + bytes / 32);
    for (size_t i = 0; i < count; i++) {
        args[i].append_to(out);
    }
    return out;
}

std::string detail::say(std::string_view text, const Arg *args, size_t count) {
    std::string out;
    for (const char c : text) {
        if (uint8_t(c) >= 1 && uint8_t(c) <= count) {
            const Arg &arg = args[uint8_t(c) - 1];
            if (arg.text().size() > long_text_bytes) {
                out.append(first_chars(arg.text(), long_text_bytes)).append("...");
            } else {
                arg.append_to(out);
            }
        } else {
            append_expanded(out, c);
        }
    }
    return out;
}

std::string join(const Value &items, std::string_view separator) {
    std::string out;
    std::string_view before;
    for (const Value &item : items) {
        out += std::exchange(before, separator);
        Arg(item).append_to(out);
    }
    return out;
}

} // namespace kube32
