// The schemas of the served kinds, from the contract's schemas/ and protobuf.yaml, as constant tables.
// No type contains itself, so recursion that follows a schema is bounded.
#pragma once

#include "kube32/api/resources.hpp"

namespace kube32::api {

struct Shape;

// A scalar, an object, a list of either, or a map of any of those.
struct SchemaType {
    static constexpr uint16_t map_bit = 0x8000, list_bit = 0x4000, object_bit = 0x2000;
    uint16_t code;

    bool is_map() const { return code & map_bit; }
    bool is_list() const { return !is_map() && code & list_bit; }
    bool is_scalar() const { return code < object_bit; }
    bool is(Scalar type) const { return code == uint16_t(type); }
    Scalar scalar() const { return Scalar(code); }
    // The type of the items of a list or map.
    SchemaType item() const { return {uint16_t(code & ~(is_map() ? map_bit : list_bit))}; }
    // nullptr unless it is an object.
    const Shape *shape() const;
    // In Go's syntax, for error messages.
    std::string go_name() const;
    // The JSON that Go uses for a null in a list or map.
    const char *zero() const;
};

struct SchemaField {
    static constexpr uint8_t required_bit = 1, set_bit = 2, retain_keys_bit = 4, atomic_bit = 8,
                             keeps_zero_bit = 16, partial_bit = 32;
    uint16_t name_offset;
    SchemaType type;
    uint8_t details_index;
    uint8_t flags;
    uint8_t number;      // in protobuf; 0 if it has none
    uint8_t embedded_in; // the number of the embedded protobuf message that holds it; 0 if none does

    const char *name() const;
    // The type of the object, or of the objects in the list; otherwise nullptr.
    const Shape *shape() const;
    bool is_required() const { return flags & required_bit; }
    // A list of unique scalars.
    bool is_set() const { return flags & set_bit; }
    bool retain_keys() const { return flags & retain_keys_bit; }
    bool is_atomic() const { return flags & atomic_bit; }
    // Whether Go's type tells zero from absence.
    bool keeps_zero() const { return flags & keeps_zero_bit; }
    // What identifies list items in a strategic merge patch, and in server-side apply. Empty if nothing does.
    std::string_view merge_key() const;
    WordList map_keys() const;
    // Sorted; empty if any value is allowed.
    WordList allowed() const;
    // Why the field has no effect or, if `is_partial`, what its limited effect is. Empty for other fields.
    std::string_view idle() const;
    bool is_partial() const { return flags & partial_bit; }
    // The JSON texts of the values that get no warning.
    WordList idle_unless() const;
};

// An object type.
struct Shape {
    uint16_t name_offset;
    uint16_t first_field;
    uint8_t field_count;
    bool is_atomic : 1;
    bool has_protobuf : 1;

    const char *name() const;
    std::span<const SchemaField> fields() const; // sorted by name
    const SchemaField *field(std::string_view name) const;
};

// The type of a kind or of a request body such as "Binding"; nullptr if there is none.
const Shape *find_shape(std::string_view name);
const Shape &shape_of(const Resource &resource);

} // namespace kube32::api
