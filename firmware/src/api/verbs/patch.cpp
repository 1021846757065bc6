// PATCH.
#include "kube32/api/verbs/patch.hpp"

#include "verbs.hpp"

#include "kube32/api/schema/bodies.hpp"
#include "kube32/api/verbs/writes.hpp"
#include "kube32/generated/messages_requests.hpp"

namespace kube32::api {

namespace {

constexpr std::string_view json_patch_type = "application/json-patch+json";
constexpr std::string_view merge_patch_type = "application/merge-patch+json";
constexpr std::string_view strategic_patch_type = "application/strategic-merge-patch+json";

Failure check_patch_type(std::string_view media) {
    if (media == json_patch_type || media == merge_patch_type || media == strategic_patch_type) {
        return {};
    }
    return unsupported_media(cat(text::requests::unknown_patch_format, json_patch_type, ", ",
                                 merge_patch_type, ", ", strategic_patch_type, ", ", apply_patch_type));
}

} // namespace

Failure patch_with_body(Call &call, Value &document) {
    const std::string media = call.media_type();
    K32_TRY(check_patch_type(media));
    Value patch;
    if (Failure failure = bodies::parse(std::exchange(call.body, {}), "application/json", patch)) {
        return failure.code() != 400 ? std::move(failure)
                                     : bad_request(say(text::requests::patch_syntax, failure.message()));
    }
    const char *wanted = media == json_patch_type ? "array" : "object";
    if (const std::string_view found = bodies::type_name(patch); found != wanted) {
        return bad_request(say(text::requests::patch_type, found, wanted));
    }
    K32_TRY(call.take_modules(patch));
    if (media == merge_patch_type) {
        merge_patch(document, patch);
    } else {
        K32_TRY(media == json_patch_type ? json_patch(document, patch)
                                         : strategic_patch(*call.resource, document, patch));
    }
    return document.is_object() ? Failure() : bad_request(text::requests::patch_result);
}

Answer verbs::patch(Call &call) {
    const Resource &resource = *call.resource;
    Value current;
    if (call.media_type() == apply_patch_type) {
        K32_TRY(server_side_apply(call, current));
        return answer(call, call.verb == "create" ? 201 : 200, current);
    }
    K32_TRY(check_patch_type(call.media_type()));
    K32_TRY(call.existing(current));
    Value object = current;
    K32_TRY(patch_with_body(call, object));
    if (!object.is("kind", resource.kind) || !object.is("apiVersion", resource.api_version)) {
        return bad_request(text::requests::patch_kind);
    }
    K32_TRY(bodies::check_metadata(object));
    K32_TRY(check_fields(resource.kind, object, call.q("fieldValidation"), call.warnings));
    K32_TRY(writes::replace(call, current, object));
    return answer(call, 200, object);
}

} // namespace kube32::api
