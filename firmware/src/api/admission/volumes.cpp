// Validates the volumes of a pod: each has exactly one source, and paths stay inside the volume.
#include "checks.hpp"

#include "kube32/formats/quantity.hpp"

namespace kube32::api {
namespace {

// Refuses all sources but the first, and returns its key; "" if there is none.
std::string_view only_source(const Cursor &volume, Arg if_none) {
    std::string_view first;
    for (const Member &member : *volume) {
        if (member.key() == "name") {
            continue;
        }
        if (first.empty()) {
            first = member.key();
        } else {
            volume[member.key()].forbidden(validation::volume_type_many);
        }
    }
    if (first.empty()) {
        volume.required(if_none);
    }
    return first;
}

void check_file_mode(const Cursor &mode) {
    if (uint64_t(mode->integer()) > 0777) {
        mode.invalid(validation::file_mode);
    }
}

void check_downward_item(const Cursor &item) {
    const bool has_field = item->has("fieldRef"), has_resource = item->has("resourceFieldRef");
    if (has_field && has_resource) {
        return item.invalid("resource", validation::item_field_both);
    }
    if (has_resource) {
        item["resourceFieldRef.containerName"].check_set();
    } else if (!has_field) {
        item.required(validation::item_field_none);
    }
    check_downward_source(item, admission::file_field_paths);
}

void check_file_items(const Cursor &source, std::string_view type) {
    for (const Cursor &item : source.each("items")) {
        item["path"].check_if_set(syntax::inner_path);
        check_file_mode(item["mode"]);
        if (type == "downwardAPI") {
            check_downward_item(item);
        }
    }
}

void check_file_is_new(const Cursor &path, Value &files) {
    if (*path && files.contains(*path)) {
        path.invalid(validation::path_conflict);
    }
    files.push(*path);
}

void check_projection(const Cursor &source, std::string_view type, Value &files) {
    if (!admission::projections.has(type)) {
        return source.forbidden(validation::projection_none);
    }
    if (WordList("secret configMap").has(type)) {
        source["name"].check_set();
    }
    check_file_items(source, type);
    for (const Cursor &item : source.each("items")) {
        check_file_is_new(item["path"], files);
    }
    if (type == "serviceAccountToken") {
        const Cursor path = source["path"], seconds = source["expirationSeconds"];
        path.check_if_set(syntax::inner_path);
        if (seconds->integer() < int64_t(limits::token_min_seconds)) {
            seconds.invalid(validation::token_seconds);
        }
        check_file_is_new(path, files);
    }
}

// The schema has dropped the fields that this type of source does not have.
void check_volume_source(const Cursor &source, std::string_view type) {
    if (WordList("secret configMap").has(type)) {
        source[type == "secret" ? "secretName" : "name"].check_set();
    }
    check_file_mode(source["defaultMode"]);
    check_file_items(source, type);
    if (const Cursor size = source["sizeLimit"]; Quantity::of(size->str()).whole < 0) {
        size.invalid(validation::not_negative);
    }
    source["claimName"].check_if_set(syntax::subdomain);
    Value files;
    for (const Cursor &projection : source.each("sources")) {
        if (const auto inner = only_source(projection, validation::projection_none); !inner.empty()) {
            check_projection(projection[inner], inner, files);
        }
    }
}

} // namespace

void check_downward_source(const Cursor &source, WordList field_paths) {
    if (const Cursor path = source["fieldRef.fieldPath"]; *path && !syntax::is_subscript(path->str())) {
        path.check_one_of(field_paths);
    }
    if (const Cursor resource = source["resourceFieldRef.resource"]; *resource) {
        resource.check_one_of(admission::resource_fields);
    }
}

void check_volumes(const Cursor &pod) {
    Value seen;
    for (const Cursor &volume : pod.each("spec.volumes")) {
        const Cursor name = volume["name"];
        name.check_if_set(syntax::label);
        name.with(Value(name->str())).check_unique(seen);
        if (const auto type = only_source(volume, validation::volume_type_none); !type.empty()) {
            check_volume_source(volume[type], type);
        }
    }
}

} // namespace kube32::api
