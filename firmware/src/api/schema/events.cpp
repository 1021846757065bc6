#include "kube32/api/schema/events.hpp"

#include "kube32/generated/api_admission.hpp"

namespace kube32::api {
namespace {

bool is_new_event(const Resource &resource) {
    return resource.id == Kind::Event && !resource.group.empty();
}

} // namespace

Value shown_as(const Resource *resource, const Value &object) {
    Value shown = object;
    if (resource && is_new_event(*resource)) {
        for (const Member &renamed : Value::wrap(admission::new_event_names)) {
            if (shown.has(renamed.key())) {
                shown.set(renamed, shown.take(renamed.key()));
            }
        }
        shown.set("apiVersion", resource->api_version);
    }
    return shown;
}

std::string stored_path(const Resource &resource, std::string_view path) {
    for (const Member &renamed : Value::wrap(is_new_event(resource) ? admission::new_event_names : "{}")) {
        if (consume(path, renamed.str())) {
            return cat(renamed.key(), path);
        }
    }
    return std::string(path);
}

} // namespace kube32::api
