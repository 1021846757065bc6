#include "kube32/api/schema/bodies.hpp"

#include "kube32/api/schema/protobuf.hpp"
#include "kube32/formats/utf8.hpp"
#include "kube32/generated/messages_admission.hpp"

namespace kube32::api::bodies {
namespace {

constexpr size_t summary_bytes = 30;
constexpr WordList yaml_types = "application/yaml text/yaml application/x-yaml text/x-yaml";

// The beginning of a body: as text if it looks like JSON, otherwise in hex.
std::string summary(std::string_view data) {
    std::string shown = data.empty() ? "<empty>" : "";
    for (std::string_view rest = data.substr(0, summary_bytes); !rest.empty();) {
        size_t size = 1;
        if (data.front() == '{') {
            while (uint8_t(rest[0]) >= 0xC0 && size < rest.size() && (rest[size] & 0xC0) == 0x80) {
                size++;
            }
            shown += is_utf8(rest.substr(0, size)) ? rest.substr(0, size) : "\uFFFD";
        } else {
            for (const int digit : {uint8_t(rest[0]) >> 4, rest[0] & 15}) {
                shown += "0123456789abcdef"[digit];
            }
        }
        rest.remove_prefix(size);
    }
    return data.size() > summary_bytes ? cat(shown, " ...") : shown;
}

Failure unrecognized(std::string_view kind, Arg why, std::string_view data) {
    return bad_request(say(text::admission::unrecognized, kind, why, summary(data)));
}

Failure other_kind(std::string_view found, std::string_view version, std::string_view kind) {
    const Resource *known = find_kind(found);
    const std::string why = known && known->api_version == version
                                ? say(text::admission::no_conversion, found, kind)
                                : say(text::admission::not_registered, found, version);
    return bad_request(say(text::admission::cannot_handle, found, version, kind, why));
}

Failure wrong_type(const Value &object, Arg field, const Value &value, const char *wanted) {
    const std::string path = cat("metadata", field.text().empty() ? "" : ".", field);
    const std::string why = say(text::admission::wrong_type, type_name(value), "ObjectMeta", path, wanted);
    const Value &kind = object["kind"];
    return bad_request(
        say(text::admission::cannot_handle, kind, after_last(object.str("apiVersion"), '/'), kind, why));
}

Failure check_string_map(const Value &object, Value &metadata, const char *field) {
    if (const Value &map = metadata[field]; !map.is_null() && !map.is_object()) {
        return wrong_type(object, field, map, "map[string]string");
    }
    for (Member &entry : metadata.edit_each(field)) {
        if (entry.is_null()) { // Kubernetes reads a key without a value as an empty string
            entry = Value("");
        } else if (!entry.is_string()) {
            return wrong_type(object, cat(field, ".", entry.key()), entry, "string");
        }
    }
    return {};
}

} // namespace

Failure parse(std::string_view data, std::string_view media, Value &into) {
    if (media == protobuf::media_type) {
        return protobuf::decode(data, into);
    }
    if (media != "application/json" && !yaml_types.has(media)) {
        return unsupported_media();
    }
    const Error error = Value::parse(data, into);
    if (!error) {
        return {};
    }
    if (error.kind() == ErrorKind::argument && yaml_types.has(media)) {
        return unsupported_media(text::admission::no_yaml);
    }
    return stripped(data).empty() ? bad_request(text::admission::json_end) : failure_of(error);
}

Failure decode(std::string_view data, std::string_view media, std::string_view kind,
               std::string_view api_version, Value &into) {
    if (Failure failure = parse(data, media, into)) {
        return failure.code() == 400 ? unrecognized(kind, failure.message(), data) : std::move(failure);
    }
    if (!into.is_object()) {
        return unrecognized(kind, say(text::admission::not_an_object, type_name(into)), data);
    }
    for (const char *field : {"kind", "apiVersion"}) {
        if (const Value &value = into[field]; !value.is_null() && !value.is_string()) {
            return unrecognized(kind, say(text::admission::not_a_string, type_name(value), field), data);
        }
    }
    const Value &found = into["kind"], &version = into["apiVersion"];
    if (found && found != kind) {
        return other_kind(found.str(), version ? version.str() : api_version, kind);
    }
    if (version && version != api_version) {
        return bad_request(say(text::admission::wrong_version, version, api_version));
    }
    into.set("kind", kind);
    into.set("apiVersion", api_version);
    return check_metadata(into);
}

Failure check_metadata(Value &object) {
    Value &metadata = object.set_default("metadata", Value::object());
    if (!metadata.is_object()) {
        return wrong_type(object, "", metadata, "v1.ObjectMeta");
    }
    for (const auto field :
         WordList("name namespace generateName uid resourceVersion creationTimestamp deletionTimestamp")) {
        if (const Value &value = metadata[field]; !value.is_null() && !value.is_string()) {
            return wrong_type(object, field, value, "string");
        }
    }
    K32_TRY(check_string_map(object, metadata, "labels"));
    K32_TRY(check_string_map(object, metadata, "annotations"));
    const Value &finalizers = metadata["finalizers"];
    if (!finalizers.is_null() && !finalizers.is_array()) {
        return wrong_type(object, "finalizers", finalizers, "[]string");
    }
    for (const Value &finalizer : finalizers) {
        if (!finalizer.is_string()) {
            return wrong_type(object, "finalizers", finalizer, "string");
        }
    }
    for (const char *field : {"generation", "deletionGracePeriodSeconds"}) {
        const Value &value = metadata[field];
        const bool is_too_large = value.is_number() && is_digits(cat(value)); // the schema's error quotes it
        if (!value.is_null() && !value.is_integer() && !is_too_large) {
            return wrong_type(object, field, value, "int64");
        }
    }
    return {};
}

const char *type_name(const Value &value) {
    static constexpr const char *by_type[] = {"null", "bool", "number", "string", "array", "object"};
    return by_type[size_t(value.type())];
}

} // namespace kube32::api::bodies
