// Walks objects along their schema, which bounds the recursion.
#include "engine.hpp"

#include "kube32/generated/messages_requests.hpp"

namespace kube32::api::apply {

namespace {

// How the parts of a value are owned: not separately, by field, by key, by the keys of items, or by value.
enum class Form : uint8_t { leaf, object, map, items, set };

struct Node {
    Node() = default;
    Node(const Shape &of) : form(Form::object), shape(&of) {}
    Node(SchemaType of, const SchemaField *its_field) : type(of), shape(of.shape()), field(its_field) {
        if (field != nullptr && field->is_atomic()) {
            return;
        }
        if (shape != nullptr && !shape->is_atomic) {
            form = Form::object;
        } else if (type.is_map()) {
            form = Form::map;
        } else if (type.is_list() && field != nullptr) {
            form = field->is_set() ? Form::set : field->map_keys().empty() ? Form::leaf : Form::items;
        }
    }

    bool is_list() const { return form >= Form::items; }
    // A value that does not fit the schema counts as a leaf.
    bool is_leaf(const Value &value) const {
        return form == Form::leaf || !(is_list() ? value.is_array() : value.is_object());
    }

    Node child(std::string_view key) const {
        if (form != Form::object) {
            return form == Form::leaf ? Node() : Node(type.item(), nullptr);
        }
        const SchemaField *found = shape->field(key);
        return found != nullptr ? Node(found->type, found) : Node();
    }

    // "" for an item without keys.
    std::string element(const Member &member) const {
        if (form != Form::items) {
            return form == Form::set ? cat("v:", member.dump_sorted()) : cat("f:", member.key());
        }
        Value keys;
        for (const std::string_view key : field->map_keys()) {
            if (!member[key].is_null()) {
                keys.set(key, member[key]);
            } else if (key == "protocol" && member.is_object()) {
                keys.set(key, "TCP");
            }
        }
        return keys ? cat("k:", keys.dump_sorted()) : "";
    }

    // An object with the parts of a value by their path elements.
    Value parts(const Value &value) const {
        Value found;
        for (const Member &member : is_leaf(value) ? Value::none() : value) {
            found.set(element(member), member);
        }
        return found;
    }

    Form form = Form::leaf;
    SchemaType type = {};
    const Shape *shape = nullptr;
    const SchemaField *field = nullptr;
};

// As Kubernetes prints a path element: .image or [name="app"].
std::string shown(std::string_view element) {
    if (consume(element, "f:")) {
        return cat(".", element);
    }
    Value keys, pairs;
    if (consume(element, "v:") || !consume(element, "k:") || Value::parse(element, keys)) {
        return cat("[=", element, "]");
    }
    for (const Member &key : keys) {
        pairs.push(cat(key.key(), "=", key.dump()));
    }
    return cat("[", join(pairs, ","), "]");
}

std::string keyless_item(const Value &item, const Node &list) {
    if (!item.is_object()) {
        return say(text::requests::apply_item_type);
    }
    Value keys;
    for (const std::string_view key : list.field->map_keys()) {
        keys.push(cat("\"", key, "\""));
    }
    keys.sort();
    return say(text::requests::apply_item_keys, join(keys, " "));
}

void check_types(const Value &value, const Node &node, std::string_view path, Value &errors) {
    constexpr size_t most = 10;
    Value seen;
    size_t index = 0;
    for (const Member &member : node.is_leaf(value) ? Value::none() : value) {
        if (errors.size() >= most) {
            return;
        }
        const std::string element = node.element(member);
        if (element.empty()) {
            errors.push(cat(path, ": element ", index, ": ", keyless_item(member, node)));
        } else if (node.form == Form::object && node.shape->field(member.key()) == nullptr) {
            errors.push(say(text::requests::apply_unknown_field, path, member.key()));
        } else {
            if (seen.has(element)) {
                errors.push(cat(path, ": duplicate entries for ", node.form == Form::set ? "value " : "key ",
                                shown(element)));
            } else if (node.is_list()) {
                seen.edit(element);
            }
            check_types(member, node.child(member.key()), cat(path, shown(element)), errors);
        }
        index++;
    }
}

Value fields_of(const Value &value, const Node &node, bool is_member) {
    Value fields = Value::object();
    for (const Member &member : node.is_leaf(value) ? Value::none() : value) {
        const Node child = node.child(member.key());
        const bool is_owned =
            node.form != Form::object || child.is_leaf(member) || (member.is_object() && !member);
        if (Value inner = fields_of(member, child, is_owned); is_owned || inner) {
            fields.set(node.element(member), std::move(inner));
        }
    }
    if (is_member && fields) {
        fields.set(".", Value::object());
    }
    fields.sort();
    return fields;
}

void merge_value(Value &live, const Value &config, const Node &node);

// In structured-merge-diff's order: applied items come in the applied order, and other items keep their
// place.
void merge_list(Value &live, const Value &config, const Node &node) {
    Value old = std::exchange(live, Value::array()), stored = node.parts(old), applied = node.parts(config),
          shared;
    const Value wanted = applied;
    for (const Member &item : applied) {
        if (stored.has(item.key())) {
            shared.push(item.key());
        }
    }
    while (old || applied) {
        if (old) {
            const std::string element = node.element(*old.begin());
            const bool is_kept = !wanted.has(element),
                       is_next = applied && (*applied.begin()).key() == element;
            const bool is_out_of_order = !is_next && shared && shared.item(0) != element;
            if (is_kept) {
                live.push(old.item(0));
            }
            if (is_next || is_out_of_order || !applied.has(element)) {
                old.erase_item(0);
            }
            if (is_kept || is_out_of_order) {
                continue;
            }
        }
        if (applied) {
            const Member &item = *applied.begin();
            merge_value(live.push(stored.take(item.key())), item, node.child(""));
            shared.remove(item.key());
            applied.erase_item(0);
        }
    }
}

void merge_value(Value &live, const Value &config, const Node &node) {
    if (node.is_leaf(config) || node.is_leaf(live)) {
        live = config;
    } else if (node.is_list()) {
        merge_list(live, config, node);
    } else {
        for (const Member &member : config) {
            merge_value(live.edit(member.key()), member, node.child(member.key()));
        }
    }
}

// An object goes as a whole, with its defaults. Maps, lists and top-level fields keep what updates added.
void prune_value(Value &value, const Value &last, const Value &wanted, const Node &node, bool is_root) {
    for (Member &member : value.edit_each()) {
        const std::string element = node.element(member);
        if (!last.has(element)) {
            continue;
        }
        const Node child = node.child(member.key());
        if (!child.is_leaf(member)) {
            prune_value(member, last[element], wanted[element], child, false);
        }
        if (!wanted.has(element) &&
            (child.is_leaf(member) || !member || (child.form == Form::object && !is_root))) {
            value.erase_member(member);
        }
    }
}

void release_fields(Value &fields, const Value &old, const Value &now, const Node &node,
                    std::string_view path, Value &taken) {
    const Value old_parts = node.parts(old), new_parts = node.parts(now);
    for (Member &place : fields.edit_each()) {
        const Value &before = old_parts[place.key()], &after = new_parts[place.key()];
        if (before == after) {
            continue;
        }
        const Node child = node.child(place.key().substr(2));
        const std::string here = cat(path, shown(place.key()));
        const bool was_member = !place || place.erase("."),
                   is_replaced = child.is_leaf(before) || child.is_leaf(after);
        if (was_member && is_replaced && !after.is_null()) {
            taken.push(here);
        }
        release_fields(place, before, after, child, here, taken);
        const bool is_member = was_member && !is_replaced;
        if (place && is_member) {
            place.set(".", Value::object());
            place.sort();
        } else if (!place && !is_member) {
            fields.erase_member(place);
        }
    }
}

} // namespace

Value type_errors(const Value &config, const Shape &shape) {
    Value errors;
    check_types(config, shape, "", errors);
    return errors;
}

Value applied_fields(const Value &config, const Shape &shape) {
    return fields_of(config, shape, false);
}

void merge(Value &live, const Value &config, const Shape &shape) {
    merge_value(live, config, shape);
}

void prune(Value &object, const Value &last, const Value &wanted, const Shape &shape) {
    prune_value(object, last, wanted, shape, true);
}

Value release(Value &fields, const Value &old, const Value &object, const Shape &shape) {
    Value taken;
    release_fields(fields, old, object, shape, "", taken);
    return taken;
}

} // namespace kube32::api::apply
