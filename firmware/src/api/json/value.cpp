// The lifetime of Values, and reading them.
#include "value_internals.hpp"

#include "kube32/json/json.hpp"
#include "kube32/json/strings.hpp"

#include <charconv>
#include <cstdlib>
#include <cstring>
#include <new>

namespace kube32 {

namespace {

bool has_escapes(std::string_view text) {
    return text.find('\\') != std::string_view::npos;
}

// "1" for "1.00".
std::string_view without_zero_fraction(std::string_view number) {
    const size_t last = number.find_last_not_of('0');
    return last != std::string_view::npos && number[last] == '.' ? number.substr(0, last) : number;
}

bool read_int64(std::string_view text, int64_t &into) {
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), into);
    return error == std::errc() && end == text.data() + text.size();
}

constinit const Value null_value;

} // namespace

void ValueInternals::retain(const Value &value) {
    value.flags_ &= ~borrowed;
    if (value.owner_ != nullptr) {
        value.owner_->users.fetch_add(1, std::memory_order_relaxed);
    }
}

void ValueInternals::release(const Value &value) {
    if (value.owner_ == nullptr || value.flags_ & borrowed) {
        return;
    }
    auto *block = const_cast<SharedText *>(value.owner_);
    const uint32_t left = block->users.fetch_sub(1, std::memory_order_acq_rel) - 1;
    if (left == SharedText::from_new) {
        ::operator delete(block);
    } else if (left == 0) {
        std::free(block);
    }
}

char *ValueInternals::allocate(const Value &value, size_t bytes) {
    release(value);
    auto *block = new (::operator new(sizeof(SharedText) + bytes)) SharedText{SharedText::from_new | 1};
    char *text = reinterpret_cast<char *>(block + 1);
    value.owner_ = block;
    value.text_ = text;
    value.bytes_ = uint32_t(bytes);
    value.flags_ = 0;
    return text;
}

const char *ValueInternals::scan(Value &value, const char *at, const char *end) {
    using Type = Value::Type;
    const char first = *at;
    value.text_ = at;
    if (first == '"') {
        value.type_ = Type::string;
        value.flags_ |= verbatim;
        at = closing_quote(++value.text_);
        value.bytes_ = uint32_t(at - value.text_);
        return at + 1;
    }
    if (first == '{' || first == '[') {
        value.type_ = first == '{' ? Type::object : Type::array;
        for (size_t depth = 0;;) {
            const char c = *at++;
            if (c == '"') {
                at = closing_quote(at) + 1;
            } else if (c < '[') {
                continue;
            } else if (c == '{' || c == '[') {
                depth++;
            } else if ((c == '}' || c == ']') && --depth == 0) {
                break;
            }
        }
    } else {
        value.type_ = first == 'n' ? Type::null : first == 't' || first == 'f' ? Type::boolean : Type::number;
        while (at != end && *at != ',' && *at != '}' && *at != ']' && *at > ' ') {
            at++;
        }
    }
    value.bytes_ = uint32_t(at - value.text_);
    return at;
}

Member *ValueInternals::new_member(std::string_view key, bool copies_key) {
    // An object with a longer key is too large to store, with or without the rest of it.
    key = key.substr(0, UINT16_MAX);
    auto *member = new (::operator new(sizeof(Member) + (copies_key ? key.size() : 0))) Member;
    member->key_ = key.data();
    member->key_bytes_ = uint16_t(key.size());
    if (copies_key) {
        char *copy = reinterpret_cast<char *>(member + 1);
        key.copy(copy, key.size());
        member->key_ = copy;
    }
    return member;
}

void ValueInternals::unlink(Member **link) {
    Member *member = *link;
    *link = member->next_;
    member->~Member();
    ::operator delete(member);
}

const Member *ValueInternals::split_members(const Value &value, const std::string_view *wanted) {
    Member **link = &value.members_;
    const char *at = value.text_ + 1;
    for (; *link != nullptr; link = &(*link)->next_) {
        if ((*link)->next_ == nullptr) { // continue after its closing quote, if any, and the comma
            at = (*link)->text_ + (*link)->bytes_ + (*link)->is_string() + 1;
        }
    }
    const Member *found = nullptr;
    for (const char *end = value.text_ + value.bytes_ - 1; at < end; at++) {
        const char *key = at;
        bool is_escaped = false;
        if (value.is_object()) {
            for (key = ++at; *at != '"'; at++) {
                if (*at == '\\') {
                    is_escaped = true;
                    at++;
                }
            }
        }
        const std::string_view written(key, size_t(at - key));
        if (is_escaped) {
            std::string decoded;
            *link = new_member(JsonString(written, true).text(decoded), true);
        } else {
            *link = new_member(written, false);
        }
        Member &member = **link;
        member.owner_ = value.owner_;
        member.flags_ = borrowed;
        at = scan(member, value.is_object() ? at + 2 : at, end);
        link = &member.next_;
        if (found == nullptr && wanted != nullptr && member.key() == *wanted) {
            found = &member;
        }
        // The last member marks the position, which a string with escapes loses when str() decodes it.
        if (found != nullptr && at < end && !(member.is_string() && has_escapes(text(member)))) {
            return found;
        }
    }
    value.flags_ |= split;
    return found;
}

const Value &ValueInternals::member(const Value &object, std::string_view key) {
    if (!object.is_object()) {
        return null_value;
    }
    const Member *found = *link_of(object, &key);
    if (found == nullptr && !(object.flags_ & split)) {
        found = split_members(object, &key);
    }
    return found != nullptr ? *found : null_value;
}

Value::Value(Arg from) {
    switch (from.tag_) {
    case Arg::null_tag:
        break;
    case Arg::value_tag:
        *this = *static_cast<const Value *>(from.data_);
        break;
    case Arg::moved_tag:
        *this = std::move(*static_cast<Value *>(const_cast<void *>(from.data_)));
        break;
    case Arg::bool_tag:
        *this = wrap(from.data_ != nullptr ? "true" : "false");
        break;
    case Arg::signed_tag:
    case Arg::unsigned_tag:
    case Arg::wide_tag:
        *this = Value(cat(from));
        type_ = Type::number;
        break;
    default:
        type_ = Type::string;
        if (const std::string_view text = from.text(); !text.empty()) {
            text.copy(ValueInternals::allocate(*this, text.size()), text.size());
        }
    }
}

Value::Value(const Value &other)
    : owner_(other.owner_), text_(other.text_), bytes_(other.bytes_), type_(other.type_),
      flags_(other.flags_ & ~ValueInternals::indexed) {
    ValueInternals::retain(*this);
    if (!(flags_ & ValueInternals::edited)) {
        flags_ &= ~ValueInternals::split;
        return;
    }
    Member **link = &members_;
    for (const Member &member : other) {
        const bool owns_key = member.key_ == reinterpret_cast<const char *>(&member + 1);
        *link = ValueInternals::new_member(member.key(), owns_key);
        **link = member;
        link = &(*link)->next_;
    }
}

Value::Value(Value &&other) noexcept
    : owner_(std::exchange(other.owner_, nullptr)), text_(other.text_),
      members_(std::exchange(other.members_, nullptr)), bytes_(std::exchange(other.bytes_, 0)),
      type_(std::exchange(other.type_, Type::null)), flags_(std::exchange(other.flags_, 0)) {
    if (flags_ & ValueInternals::borrowed) {
        ValueInternals::retain(*this);
    }
}

Value &Value::operator=(const Value &other) {
    return this == &other ? *this : *this = Value(other);
}

Value &Value::operator=(Value &&other) noexcept {
    Value taken(std::move(other)); // it may be a member of this
    std::swap(owner_, taken.owner_);
    std::swap(members_, taken.members_);
    std::swap(flags_, taken.flags_);
    text_ = taken.text_;
    bytes_ = taken.bytes_;
    type_ = taken.type_;
    return *this;
}

Value::~Value() {
    if (flags_ & ValueInternals::indexed) {
        ValueInternals::drop_index(*this);
    }
    while (members_ != nullptr) {
        ValueInternals::unlink(&members_);
    }
    ValueInternals::release(*this);
}

Value Value::object() {
    return wrap("{}");
}

Value Value::array() {
    return wrap("[]");
}

const Value &Value::none() {
    return null_value;
}

Value Value::wrap(std::string_view text, const SharedText *owner) {
    Value value;
    value.owner_ = owner;
    ValueInternals::retain(value);
    if (text.starts_with('{')) {
        value.type_ = Type::object;
        value.text_ = text.data();
        value.bytes_ = uint32_t(text.size());
    } else if (!text.empty()) {
        ValueInternals::scan(value, text.data(), text.data() + text.size());
    }
    return value;
}

const Member *Value::first() const {
    if (type_ >= Type::array && !(flags_ & ValueInternals::split)) {
        ValueInternals::split_members(*this, nullptr);
    }
    return *ValueInternals::head(*this);
}

bool Value::had_unique_keys() const {
    return flags_ & ValueInternals::unique_keys;
}

std::string_view Value::shared_text() const {
    return type_ >= Type::array && !(flags_ & ValueInternals::edited) ? ValueInternals::text(*this) : "";
}

bool Value::is_integer() const {
    int64_t number;
    return is_number() && read_int64(str(), number);
}

int64_t Value::integer(int64_t otherwise) const {
    if (is_number()) {
        read_int64(str(), otherwise);
    }
    return otherwise;
}

Value::operator bool() const {
    switch (type_) {
    case Type::null:
        return false;
    case Type::boolean:
        return *text_ == 't';
    case Type::number:
        return str().find_first_not_of("-0.") != std::string_view::npos;
    case Type::string:
        return bytes_ != 0;
    default:
        return flags_ & ValueInternals::split ? *ValueInternals::head(*this) != nullptr : bytes_ > 2;
    }
}

const Value &Value::member(const char *key) const {
    return (*this)[Arg(key)];
}

const Value &Value::operator[](Arg key) const {
    return ValueInternals::member(*this, key.text());
}

const Value &Value::at(const char *path) const {
    const Value *found = this;
    while (*path != 0) {
        const char *key = path;
        while (*path != 0 && *path != '.') {
            path++;
        }
        found = &ValueInternals::member(*found, {key, size_t(path - key)});
        path += *path == '.';
    }
    return *found;
}

const Value &Value::item(size_t index) const {
    for (const Member &member : *this) {
        if (index-- == 0) {
            return member;
        }
    }
    return null_value;
}

bool Value::has(Arg key) const {
    return &(*this)[key] != &null_value;
}

std::string_view Value::str() const {
    if (type_ == Type::null || type_ >= Type::array || bytes_ == 0) {
        return "";
    }
    if (flags_ & ValueInternals::verbatim && has_escapes(ValueInternals::text(*this))) {
        const Value written(*this);
        char *decoded = ValueInternals::allocate(*this, bytes_);
        bytes_ = 0;
        JsonPieces pieces(JsonString(ValueInternals::text(written), true));
        for (std::string_view piece = pieces.next(); !piece.empty(); piece = pieces.next()) {
            bytes_ += uint32_t(piece.copy(decoded + bytes_, piece.size()));
        }
    }
    return ValueInternals::text(*this);
}

std::string_view Value::str(const char *path) const {
    return at(path).str();
}

bool Value::is(const char *path, Arg value) const {
    return at(path).equals(value);
}

size_t Value::size() const {
    size_t count = 0;
    for (const Member *at = first(); at != nullptr; at = at->next_) {
        count++;
    }
    return count;
}

bool Value::contains(Arg value) const {
    for (const Member &member : *this) {
        if (member.equals(value)) {
            return true;
        }
    }
    return false;
}

const Value &Value::find(Arg key, Arg value) const {
    for (const Member &member : *this) {
        if (member[key].equals(value)) {
            return member;
        }
    }
    return null_value;
}

bool Value::equals(Arg arg) const {
    if (arg.tag_ >= Arg::string_tag) {
        return is_string() && str() == arg.text();
    }
    if (arg.tag_ < Arg::moved_tag) {
        return equals(Value(arg));
    }
    const Value &other = *static_cast<const Value *>(arg.data_);
    if (type_ != other.type_) {
        return false;
    }
    if (type_ < Type::array) {
        return is_number() ? without_zero_fraction(str()) == without_zero_fraction(other.str())
                           : str() == other.str();
    }
    if (!shared_text().empty() && shared_text() == other.shared_text()) {
        return true;
    }
    const Member *mine = first();
    const Member *theirs = other.first();
    for (; mine != nullptr && theirs != nullptr; mine = mine->next_, theirs = theirs->next_) {
        const Value &match = mine->key() == theirs->key() ? *theirs : other[mine->key()];
        if (&match == &null_value || !mine->equals(match)) {
            return false;
        }
    }
    return mine == theirs;
}

} // namespace kube32
