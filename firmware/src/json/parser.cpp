// How a JSON text is read.
#include "parser.hpp"

#include "escapes.hpp"

#include "kube32/formats/utf8.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/json/strings.hpp"

namespace kube32 {

namespace {

constexpr size_t deepest = 254; // as deep as the simulator's encoder goes
constexpr size_t few_members = 16;

} // namespace

Error Json::parse(std::string_view text, Json &into) {
    into.text_ = text;
    into.nodes_.clear();
    into.is_compact_ = true;
    into.has_duplicates_ = false;
    Parser parser(into);
    const bool is_short = text.size() < none;
    if (is_short && parser.run()) {
        return {};
    }
    into.is_compact_ = false;
    if (!is_short || parser.is_out_of_memory()) {
        return Error::of(ErrorKind::memory, text::store::memory);
    }
    std::string what("invalid JSON at byte ");
    Field(parser.at()).append_to(what);
    return Error(ErrorKind::argument, what)
        .with_cause(parser.at() == text.size() ? ErrorCause::truncated_json : ErrorCause::none);
}

// Invalid UTF-8 is reported at byte 0, before any other fault.
bool Json::Parser::run() {
    const bool is_valid = document();
    if ((is_valid && is_ascii_) || is_utf8(text_)) {
        return is_valid;
    }
    at_ = 0;
    out_of_memory_ = false;
    return false;
}

bool Json::Parser::document() {
    if (!reserve() || !value({})) {
        return false;
    }
    while (open_ != none) {
        if (!inside()) {
            return false;
        }
    }
    skip();
    return at_ == text_.size();
}

// Room for all values at once: each is the whole, or the first in a container, or stands behind a comma.
bool Json::Parser::reserve() {
    size_t values = 1;
    for (const char *at = text_.data(), *end = at + text_.size(); at != end;) {
        const char c = *at++;
        if (c == '"') {
            at = closing_quote(at, end);
            at += at != end;
        } else if (c == ',' || c == '[' || c == '{') {
            values++;
        }
    }
    out_of_memory_ = !json_.nodes_.reserve(values);
    return !out_of_memory_;
}

// The next member, element or end of the innermost container.
bool Json::Parser::inside() {
    const uint32_t outer = open_;
    const bool object = json_.type(outer) == Type::object;
    if (take(object ? '}' : ']')) {
        return close(outer);
    }
    const uint32_t last = json_.nodes_[outer].bytes;
    if (last != none && !take(',')) {
        return false;
    }
    Span name{};
    skip();
    if (object && (!string(name) || !take(':'))) {
        return false;
    }
    const auto made = uint32_t(json_.nodes_.size());
    if (!value(name)) {
        return false;
    }
    if (last == none) {
        json_.nodes_[outer].at = made;
    } else {
        json_.nodes_[last].next = made;
        json_.nodes_[last].is_last = false;
    }
    json_.nodes_[outer].bytes = made;
    return true;
}

bool Json::Parser::close(uint32_t container) {
    open_ = json_.nodes_[container].next;
    // Where others follow, their first takes this place.
    depth_--;
    return json_.type(container) != Type::object || drop_doubles(container);
}

bool Json::Parser::value(const Span &name) {
    skip();
    Node node{};
    node.at = uint32_t(at_);
    node.next = open_;
    node.is_last = true;
    node.name_at = name.at;
    node.name_low = name.bytes & 0xFF;
    node.name_middle = name.bytes >> 8 & 0xFF;
    node.name_high = name.bytes >> 16;
    node.is_name_escaped = name.escaped;
    if (!scalar(node)) {
        return false;
    }
    const auto made = uint32_t(json_.nodes_.size());
    if (!json_.nodes_.push(node)) {
        out_of_memory_ = true;
        return false;
    }
    if (Type(node.type) >= Type::array) {
        open_ = made;
        depth_++;
    }
    return depth_ <= deepest;
}

// A value without what is in it.
bool Json::Parser::scalar(Node &node) {
    const auto set = [&node](Type type) { node.type = unsigned(type) & 7; };
    Span content{};
    bool good = true;
    switch (at_ < text_.size() ? text_[at_] : 0) {
    case '{':
    case '[':
        set(text_[at_++] == '{' ? Type::object : Type::array);
        node.at = node.bytes = none;
        return true;
    case '"':
        set(Type::string);
        good = string(content);
        node.at = content.at;
        node.bytes = content.bytes;
        node.is_escaped = content.escaped;
        return good;
    case 'n':
        set(Type::null);
        return word("null");
    case 't':
    case 'f':
        set(Type::boolean);
        good = word(text_[at_] == 't' ? "true" : "false");
        break;
    default:
        set(Type::number);
        good = number();
    }
    node.bytes = uint32_t(at_) - node.at;
    return good;
}

// Of members with one name the last counts, in the place of the first.
bool Json::Parser::drop_doubles(uint32_t object) {
    size_t members = 0;
    for (uint32_t at = json_.first(object); at != none; at = json_.next(at)) {
        members++;
    }
    bool any = false;
    if (!(members <= few_members ? mark_doubles(object, any) : mark_many_doubles(object, any))) {
        out_of_memory_ = true;
        return false;
    }
    for (uint32_t at = json_.first(object); any && at != none; at = json_.next(at)) {
        Node &node = json_.nodes_[at]; // the first is kept
        while (!node.is_last && json_.nodes_[node.next].is_dropped) {
            const Node &dropped = json_.nodes_[node.next];
            node.is_last = dropped.is_last;
            node.next = dropped.next;
        }
        json_.nodes_[object].bytes = at;
    }
    return true;
}

bool Json::Parser::mark_doubles(uint32_t object, bool &any) {
    for (uint32_t kept = json_.first(object); kept != none; kept = json_.next(kept)) {
        if (json_.nodes_[kept].is_dropped) {
            continue;
        }
        const Node &first = json_.nodes_[kept];
        for (const Node *other = &first; !other->is_last;) {
            const uint32_t later = other->next;
            other = &json_.nodes_[later];
            const bool may_match =
                other->name_low == first.name_low || other->is_name_escaped || first.is_name_escaped;
            if (may_match && json_.name(later) == json_.name(kept)) {
                replace(kept, later);
                any = true;
            }
        }
    }
    return true;
}

// False when memory is short.
bool Json::Parser::mark_many_doubles(uint32_t object, bool &any) {
    Array<uint32_t> members;
    if (!json_.members_by_name(object, members)) {
        return false;
    }
    for (size_t kept = 0, i = 1; i < members.size(); i++) {
        if (json_.name(members[kept]) == json_.name(members[i])) {
            replace(members[kept], members[i]);
            any = true;
        } else {
            kept = i;
        }
    }
    return true;
}

// Puts a later member's value in the place of an earlier one.
void Json::Parser::replace(uint32_t kept, uint32_t later) {
    Node &into = json_.nodes_[kept];
    Node &from = json_.nodes_[later];
    into.at = from.at;
    into.bytes = from.bytes;
    into.type = from.type;
    into.is_escaped = from.is_escaped;
    from.is_dropped = true;
    json_.has_duplicates_ = true;
    json_.is_compact_ = false;
    if (json_.first(kept) != none) {
        json_.nodes_[into.bytes].next = kept;
    }
}

void Json::Parser::skip() {
    while (at_ < text_.size() && text_[at_] <= ' ' &&
           (text_[at_] == ' ' || text_[at_] == '\t' || text_[at_] == '\n' || text_[at_] == '\r')) {
        at_++;
        json_.is_compact_ = false;
    }
}

bool Json::Parser::take(char c) {
    skip();
    const bool there = at_ < text_.size() && text_[at_] == c;
    at_ += there ? 1 : 0;
    return there;
}

bool Json::Parser::word(std::string_view wanted) {
    const bool there = text_.substr(at_, wanted.size()) == wanted;
    at_ += there ? wanted.size() : 0;
    return there;
}

bool Json::Parser::digits() {
    const size_t from = at_;
    while (at_ < text_.size() && text_[at_] >= '0' && text_[at_] <= '9') {
        at_++;
    }
    return at_ > from;
}

bool Json::Parser::number() {
    at_ += at_ < text_.size() && text_[at_] == '-' ? 1 : 0;
    const size_t first = at_;
    if (!digits() || (text_[first] == '0' && at_ > first + 1)) {
        return false;
    }
    if (at_ < text_.size() && text_[at_] == '.') {
        at_++;
        if (!digits()) {
            return false;
        }
    }
    if (at_ < text_.size() && (text_[at_] == 'e' || text_[at_] == 'E')) {
        at_++;
        at_ += at_ < text_.size() && (text_[at_] == '+' || text_[at_] == '-') ? 1 : 0;
        return digits();
    }
    return true;
}

bool Json::Parser::string(Span &content) {
    if (at_ >= text_.size() || text_[at_] != '"') {
        return false;
    }
    const size_t from = ++at_;
    bool escaped = false;
    const char *const begin = text_.data(), *const end = begin + text_.size();
    for (const char *at = begin + at_; at != end;) {
        const char c = *at++;
        if (int8_t(c) > '"' && c != '\\') {
            continue; // ordinary ASCII
        }
        at_ = size_t(at - begin);
        if (c == '"') {
            content = {uint32_t(from), uint32_t(at_ - 1 - from), escaped};
            return true;
        }
        uint32_t code = 0;
        if (uint8_t(c) < 0x20 || (c == '\\' && !read_escape(text_, at_, code))) {
            return false;
        }
        if (c == '\\') {
            escaped = true;
            json_.is_compact_ = json_.is_compact_ && *at != 'u' && *at != '/';
            at = begin + at_;
        } else if (uint8_t(c) >= 0x80) {
            is_ascii_ = false;
        }
    }
    at_ = text_.size();
    return false;
}

} // namespace kube32
