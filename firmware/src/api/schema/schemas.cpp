#include "kube32/api/schema/schemas.hpp"

#include <algorithm>

namespace kube32::api {
namespace {
namespace schema_rows {

// Properties that few fields have, as offsets into `strings`.
struct Details {
    uint16_t merge_key, map_keys, allowed, idle, idle_unless;
};

constexpr uint16_t scalar(Scalar type) {
    return uint16_t(type);
}

constexpr uint16_t object(uint16_t shape) {
    return shape | SchemaType::object_bit;
}

#include "kube32/generated/api_schemas.inc"

template <class Row> const Row *find(std::span<const Row> rows, std::string_view name) {
    const auto found =
        std::partition_point(rows.begin(), rows.end(), [&](const Row &row) { return row.name() < name; });
    return found != rows.end() && found->name() == name ? &*found : nullptr;
}

} // namespace schema_rows
} // namespace

const Shape *SchemaType::shape() const {
    return is_scalar() || is_list() || is_map() ? nullptr : &schema_rows::shapes[code - object_bit];
}

std::string SchemaType::go_name() const {
    if (is_scalar()) {
        return schema_rows::go_types[code];
    }
    if (const Shape *object = shape()) {
        return std::string("v1.") + object->name();
    }
    return (is_list() ? "[]" : "map[string]") + item().go_name();
}

const char *SchemaType::zero() const {
    return is_scalar() ? schema_rows::zeros[code] : is_list() ? "[]" : "{}";
}

const char *SchemaField::name() const {
    return schema_rows::strings + name_offset;
}

const Shape *SchemaField::shape() const {
    return (type.is_list() ? type.item() : type).shape();
}

std::string_view SchemaField::merge_key() const {
    return schema_rows::strings + schema_rows::details[details_index].merge_key;
}

WordList SchemaField::map_keys() const {
    return schema_rows::strings + schema_rows::details[details_index].map_keys;
}

WordList SchemaField::allowed() const {
    return schema_rows::strings + schema_rows::details[details_index].allowed;
}

std::string_view SchemaField::idle() const {
    return schema_rows::strings + schema_rows::details[details_index].idle;
}

WordList SchemaField::idle_unless() const {
    return schema_rows::strings + schema_rows::details[details_index].idle_unless;
}

const char *Shape::name() const {
    return schema_rows::strings + name_offset;
}

std::span<const SchemaField> Shape::fields() const {
    return {schema_rows::fields + first_field, field_count};
}

const SchemaField *Shape::field(std::string_view name) const {
    return schema_rows::find(fields(), name);
}

const Shape *find_shape(std::string_view name) {
    return schema_rows::find<Shape>(schema_rows::shapes, name);
}

const Shape &shape_of(const Resource &resource) {
    return *find_shape(resource.kind);
}

} // namespace kube32::api
