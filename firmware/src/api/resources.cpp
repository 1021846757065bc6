#include "kube32/api/resources.hpp"

namespace kube32::api {
namespace {

#include "kube32/generated/api_resources.inc"

} // namespace

const Subresource *Resource::subresource(std::string_view name) const {
    for (const Subresource &each : subresources) {
        if (each.name == name) {
            return &each;
        }
    }
    return nullptr;
}

std::string Resource::key(std::string_view space, std::string_view name) const {
    std::string result(prefix);
    if (namespaced) {
        result += space;
        result += '/';
    }
    result += name;
    return result;
}

std::span<const Resource> resources() {
    return {resource_rows, kind_count};
}

const Resource &resource_of(Kind kind) {
    return resource_rows[size_t(kind)];
}

const Resource *find_resource(std::string_view group, std::string_view version, std::string_view plural) {
    for (const Resource &each : resource_rows) {
        if (each.plural == plural && each.group == group && each.version == version) {
            return &each;
        }
    }
    return nullptr;
}

const Resource *find_kind(std::string_view kind) {
    for (const Resource &each : resource_rows) {
        if (each.kind == kind) {
            return &each;
        }
    }
    return nullptr;
}

const Resource *resource_of_key(std::string_view key) {
    for (const Resource &each : resource_rows) {
        if (key.starts_with(each.prefix)) {
            return &each;
        }
    }
    return nullptr;
}

} // namespace kube32::api
