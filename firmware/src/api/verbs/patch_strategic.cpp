// Strategic merge patches: lists are merged by the keys in the schemas, and directives control the details.
#include "kube32/api/schema/schemas.hpp"
#include "kube32/api/verbs/patch.hpp"
#include "kube32/generated/messages_requests.hpp"

namespace kube32::api {

namespace {

constexpr std::string_view delete_from_prefix = "$deleteFromPrimitiveList/";
constexpr std::string_view order_prefix = "$setElementOrder/";

// A field that is being patched. Only merge_objects() recurses beyond the schema, so the functions that it
// calls stay out of its stack frame.
struct PatchPath {
    const PatchPath *parent;
    std::string_view name;
    const SchemaField *field;
    const Shape *shape;

    PatchPath child(std::string_view key) const {
        const SchemaField *found = shape != nullptr ? shape->field(key) : nullptr;
        return {this, key, found, found != nullptr ? found->shape() : nullptr};
    }
    bool is_merged_list() const {
        return field != nullptr && field->type.is_list() && (field->is_set() || !field->merge_key().empty());
    }
    std::string where() const {
        std::string path;
        for (const PatchPath *at = this; at->parent != nullptr; at = at->parent) {
            path = cat(at->parent->parent != nullptr ? "." : " at ", at->name, path);
        }
        return cat("strategic merge patch", path);
    }
    Failure not_a_list(Arg directive, Arg key = "") const {
        return bad_request(say(text::requests::directive_type, where(), directive, key));
    }
    Failure unknown_patch(const Value &directive, const char *suffix) const {
        const char *quote = directive.is_string() ? "'" : "";
        return bad_request(cat(where(), ": unknown $patch ", quote, directive, quote, suffix));
    }
};

Failure merge_objects(Value &original, const Value &patch, const PatchPath &path);

const Value &identity_of(const Value &item, std::string_view key) {
    return !key.empty() && item.is_object() ? item[key] : item;
}

constexpr size_t no_position = SIZE_MAX;

size_t position_in(const Value &list, const Value &item, std::string_view key) {
    size_t index = 0;
    for (const Value &other : list) {
        if (identity_of(other, key) == identity_of(item, key)) {
            return index;
        }
        index++;
    }
    return no_position;
}

// Sorts by $setElementOrder. Items that it does not list keep their place among the server's items.
Failure order_items(Value &merged, const Value &server, const Value &order, const PatchPath &path) {
    if (!order.is_array()) {
        return path.not_a_list(order_prefix, path.name);
    }
    const std::string_view key = path.field->merge_key();
    Value others = std::exchange(merged, Value::array()), named;
    for (const Value &wanted : order) {
        for (Value &item : others.edit_each()) {
            if (identity_of(item, key) == identity_of(wanted, key)) {
                named.push(std::move(item));
                others.erase_member(item);
            }
        }
    }
    for (Value &item : named.edit_each()) {
        const size_t here = position_in(server, item, key);
        while (others && here != no_position && position_in(server, others.item(0), key) <= here) {
            merged.push(others.item(0));
            others.erase_item(0);
        }
        merged.push(std::move(item));
    }
    for (Value &item : others.edit_each()) {
        merged.push(std::move(item));
    }
    return {};
}

Failure check_merge_key(const Value &item, const PatchPath &path) {
    const std::string_view key = path.field->merge_key();
    return item[key].is_null() ? bad_request(say(text::requests::merge_key_missing, path.where(), key))
                               : Failure();
}

Failure merge_items(Value &merged, const Value &patch, const PatchPath &path) {
    const std::string_view key = path.field->merge_key();
    for (const Value &item : patch) {
        const Value &directive = item["$patch"];
        if (!item.is_object()) {
            return bad_request(say(text::requests::merge_item_type, path.where(), key));
        }
        if (directive == "replace") {
            merged = Value::array();
        } else if (directive == "delete") {
            K32_TRY(check_merge_key(item, path));
            while (const Value &found = merged.find(key, item[key])) {
                merged.erase_member(found);
            }
        } else if (!directive.is_null()) {
            return path.unknown_patch(directive, " in a list");
        }
    }
    for (const Value &item : patch) {
        if (item["$patch"].is_null()) {
            K32_TRY(check_merge_key(item, path));
            Value *there = merged.edit_item(position_in(merged, item, key));
            K32_TRY(merge_objects(there != nullptr ? *there : merged.push(nullptr), item, path));
        }
    }
    return {};
}

// Any member of `patch` but a directive or an object.
[[gnu::noinline]] Failure merge_field(Value &original, const Value &patch, const Value &value,
                                      const PatchPath &path) {
    if (value.is_null()) {
        original.erase(path.name);
        return {};
    }
    Value &merged = original.edit(path.name);
    if (!value.is_array() || !path.is_merged_list()) {
        merged = value;
        return {};
    }
    if (!merged.is_array()) {
        merged = Value::array();
    }
    const Value server = merged;
    if (path.field->merge_key().empty()) {
        for (const Value &item : value) {
            if (!merged.contains(item)) {
                merged.push(item);
            }
        }
    } else {
        K32_TRY(merge_items(merged, value, path));
    }
    const Value &order = patch[cat(order_prefix, path.name)];
    return order.is_null() ? Failure() : order_items(merged, server, order, path);
}

Failure retain_keys(Value &original, const Value &patch, const PatchPath &path) {
    const Value &keys = patch["$retainKeys"];
    if (!keys.is_array()) {
        return keys.is_null() ? Failure() : path.not_a_list("$retainKeys");
    }
    for (const Member &member : patch) {
        if (!member.key().starts_with('$') && !keys.contains(member.key())) {
            return bad_request(say(text::requests::not_retained, path.where(), member.key(), "$retainKeys"));
        }
    }
    for (Member &member : original.edit_each()) {
        if (!keys.contains(member.key())) {
            original.erase_member(member);
        }
    }
    return {};
}

// `is_done`: the patch has replaced or emptied the object.
[[gnu::noinline]] Failure apply_directives(Value &original, const Value &patch, const PatchPath &path,
                                           bool &is_done) {
    const Value &directive = patch["$patch"];
    is_done = directive == "replace" || directive == "delete";
    if (is_done || !original.is_object()) {
        original = directive == "replace" ? patch : Value::object();
        original.erase("$patch");
    }
    if (patch.has("$patch") && directive != "merge") {
        return is_done ? Failure() : path.unknown_patch(directive, "");
    }
    K32_TRY(retain_keys(original, patch, path));
    for (const Member &member : patch) {
        if (std::string_view key = member.key(); consume(key, delete_from_prefix)) {
            if (!member.is_array()) {
                return path.not_a_list(member.key());
            }
            for (const Value &unwanted : original[key].is_array() ? member : Value::none()) {
                original.edit(key).remove(unwanted);
            }
        }
    }
    for (const Member &member : patch) {
        if (std::string_view key = member.key(); consume(key, order_prefix)) {
            if (!patch.has(key) && original[key].is_array() && path.child(key).is_merged_list()) {
                const Value server = original[key];
                K32_TRY(order_items(original.edit(key), server, member, path.child(key)));
            }
        } else if (key.starts_with('$') && !WordList("$patch $retainKeys").has(key) &&
                   !key.starts_with(delete_from_prefix)) {
            return bad_request(say(text::requests::directive_unknown, path.where(), key));
        }
    }
    return {};
}

Failure merge_objects(Value &original, const Value &patch, const PatchPath &path) {
    bool is_done = false;
    K32_TRY(apply_directives(original, patch, path, is_done));
    for (const Member &member : patch) {
        if (!is_done && !member.key().starts_with('$')) {
            const PatchPath inner = path.child(member.key());
            K32_TRY(member.is_object() ? merge_objects(original.edit(inner.name), member, inner)
                                       : merge_field(original, patch, member, inner));
        }
    }
    return {};
}

} // namespace

Failure strategic_patch(const Resource &resource, Value &document, const Value &patch) {
    return merge_objects(document, patch, {nullptr, "", nullptr, &shape_of(resource)});
}

} // namespace kube32::api
