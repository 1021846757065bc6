#include "checks.hpp"

namespace kube32::api {
namespace {

constexpr size_t shown_value_chars = 256;

std::string shown_value(Arg value) {
    const std::string json = Value(value).dump();
    const std::string_view start = first_chars(json, shown_value_chars);
    return cat(start, start.size() < json.size() ? "..." : "");
}

void check_shape(const Shape &shape, const Cursor &object, std::string_view skipped = {}) {
    for (const SchemaField &field : shape.fields()) {
        const Shape *inner = field.shape();
        if ((!inner && !field.is_required() && field.allowed().empty()) || field.name() == skipped) {
            continue;
        }
        const Cursor member = object[field.name()];
        const bool is_blank = (member->is_string() || member->is_array()) && !*member;
        if (!member.exists() || (is_blank && field.name() != std::string_view("value"))) {
            if (field.is_required()) {
                member.required();
            }
        } else if (!field.allowed().empty()) {
            member.check_one_of(field.allowed());
        } else if (inner && field.type.is_list()) {
            for (const Cursor &item : Cursor::Items(member)) {
                check_shape(*inner, item);
            }
        } else if (inner) {
            check_shape(*inner, member);
        }
    }
}

} // namespace

void check_schema(const Resource &resource, const Cursor &object) {
    // Controllers and kubelets write the status; they may leave out fields that are false or zero.
    check_shape(shape_of(resource), object, "status");
}

void Problems::add(Arg path, const char *type, Arg message) {
    causes_.add(cause(path, cat("FieldValue", type), message));
}

Failure Problems::failure(const Resource &resource, Arg name) const {
    if (!count()) {
        return {};
    }
    Value causes = causes_.kept();
    if (const std::string more = causes_.omitted(); !more.empty()) {
        causes.push(cause("...", "FieldValueTooMany", more));
    }
    return invalid(resource, name, causes);
}

Cursor Cursor::operator[](const char *path) const {
    return (*this)[std::string_view(path)];
}

Cursor Cursor::operator[](std::string_view path) const {
    Cursor child(*problems_, *value_);
    child.parent_ = this;
    child.key_ = path;
    while (!path.empty()) {
        child.value_ = &(*child)[consume_until(path, '.')];
    }
    return child;
}

Cursor Cursor::entry(std::string_view key) const {
    Cursor child(*problems_, (*value_)[key]);
    child.parent_ = this;
    child.key_ = key;
    child.index_ = map_entry;
    return child;
}

Cursor Cursor::with(const Value &value) const {
    Cursor other = *this;
    other.value_ = &value;
    return other;
}

Cursor::Items Cursor::each(const char *path) const {
    return Items((*this)[path]);
}

Cursor::Items::Items(const Cursor &list) : item_(list), next_(list->begin()) {
    ++*this;
}

void Cursor::Items::operator++() {
    item_.value_ = nullptr;
    if (next_ != Value::none().end()) {
        item_.value_ = &*next_;
        item_.index_++;
        ++next_;
    }
}

std::string Cursor::path() const {
    std::string result;
    for (const Cursor *at = this; at->parent_; at = at->parent_) {
        if (at->index_ >= 0) {
            result = cat("[", at->index_, "]", result);
        }
        const bool is_entry = at->index_ == map_entry;
        result = cat(is_entry ? "[" : at->parent_->parent_ ? "." : "", at->key_, is_entry ? "]" : "", result);
    }
    return result;
}

void Cursor::add(const char *type, const std::string &message) const {
    problems_->add(path(), type, message);
}

void Cursor::required(Arg detail) const {
    add("Required", cat(text::admission::required, detail.text().empty() ? "" : ": ", detail));
}

void Cursor::invalid(Arg detail) const {
    invalid(*value_, detail);
}

void Cursor::invalid(Arg value, Arg detail) const {
    add("Invalid", say(text::admission::invalid, shown_value(value), detail));
}

void Cursor::forbidden(Arg detail) const {
    add("Forbidden", say(text::admission::forbidden, detail));
}

void Cursor::duplicate() const {
    add("Duplicate", say(text::admission::duplicate, shown_value(*value_)));
}

void Cursor::not_found() const {
    add("NotFound", say(text::admission::not_found, shown_value(*value_)));
}

void Cursor::too_long(size_t limit) const {
    add("TooLong", say(text::admission::too_long, limit));
}

void Cursor::check(syntax::Rule &rule, std::string_view text) const {
    for (const Value &detail : rule(text)) {
        invalid(text, detail);
    }
}

void Cursor::check_if_set(syntax::Rule &rule) const {
    if (*value_) {
        check(rule, value_->str());
    }
}

void Cursor::check_set() const {
    if (!*value_) {
        required();
    }
}

void Cursor::check_unset(Arg detail) const {
    if (*value_) {
        forbidden(detail);
    }
}

void Cursor::check_unique(Value &seen, Arg key) const {
    if (seen.contains(key)) {
        duplicate();
    } else {
        seen.push(key);
    }
}

void Cursor::check_one_of(WordList allowed) const {
    if (!exists() || allowed.has(value_->str())) {
        return;
    }
    Value quoted;
    for (const std::string_view word : allowed) {
        quoted.push(shown_value(word));
    }
    quoted.sort();
    add("NotSupported", say(text::admission::unsupported, shown_value(*value_), join(quoted, ", ")));
}

void Cursor::check_between(int32_t low, int32_t high) const {
    if (const int64_t number = value_->integer(); number < low || number > high) {
        invalid(number, say(validation::range, low, high));
    }
}

void Cursor::check_not_negative() const {
    if (value_->integer() < 0) {
        invalid(validation::not_negative);
    }
}

void Cursor::check_positive() const {
    if (value_->integer(1) <= 0) {
        invalid(validation::positive);
    }
}

void Cursor::check_unchanged(const Value &old) const {
    if (*value_ != old) {
        invalid(validation::immutable);
    }
}

} // namespace kube32::api
