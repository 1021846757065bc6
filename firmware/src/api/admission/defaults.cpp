// Helpers for setting default values and for keeping stored ones.
#include "checks.hpp"

namespace kube32::api {
namespace {

void keep_zeros_within(const Shape &shape, const Value &old, Value &now) {
    if (old.is_array() && now.is_array()) {
        auto before = old.begin();
        for (auto item = now.edit_each(); item != nullptr && before != old.end(); ++item, ++before) {
            keep_zeros_within(shape, *before, *item);
        }
    }
    if (!old.is_object() || !now.is_object()) {
        return;
    }
    for (const Member &before : old) {
        const SchemaField *field = shape.field(before.key());
        if (!field || !field->number) {
            continue;
        }
        Value *after = now.edit_if(before.key());
        if (after && field->shape()) {
            keep_zeros_within(*field->shape(), before, *after);
        } else if (!after && !before && !field->keeps_zero()) {
            now.set(before.key(), before);
        }
    }
}

void fill_member(Value &member, Arg value) {
    if (member.is_null() || member == "") {
        member = Value(value);
    }
}

} // namespace

void fill(Value &target, const char *key, Arg value) {
    fill_member(target.edit(key), value);
}

void fill(Value &target, const char *defaults) {
    for (const Member &each : Value::wrap(defaults)) {
        fill_member(target.edit(each.key()), each);
    }
}

Value &ensure_object(Value &target, const char *path) {
    Value &member = target.edit_at(path);
    return member.is_null() ? member = Value::object() : member;
}

void ensure_item(Value &target, const char *path, Arg value) {
    if (!target.at(path).contains(value)) {
        target.edit_at(path).push(value);
    }
}

void copy_member(const Value &from, Value &to, std::string_view key) {
    if (from.has(key)) {
        to.set(key, from[key]);
    } else {
        to.erase(key);
    }
}

Value without(const Value &object, WordList keys) {
    Value rest = Value::object();
    for (const Member &member : object) {
        if (!keys.has(member.key())) {
            rest.set(member.key(), member);
        }
    }
    return rest;
}

bool same_or_empty(const Value &a, const Value &b) {
    return (!a && !b) || a == b;
}

void keep_zeros(const Resource &resource, const Value &old, Value &object) {
    keep_zeros_within(shape_of(resource), without(old, "metadata status"), object);
}

} // namespace kube32::api
