// Decodes request bodies in JSON and protobuf, and checks their fields. Errors have Kubernetes' wording.
#pragma once

#include "kube32/api/call.hpp"

namespace kube32::api::bodies {

// Parses a body. YAML is accepted only if it is JSON. 400 with the parser's message alone, 415 or 503.
Failure parse(std::string_view data, std::string_view media, Value &into);
// Parses an object of a kind, and fills in a missing kind, apiVersion and metadata. 400, 415 or 503.
Failure decode(std::string_view data, std::string_view media, std::string_view kind,
               std::string_view api_version, Value &into);
// 400 unless the fields of metadata have the types that handlers rely on.
Failure check_metadata(Value &object);
// "object", "array", "string", "bool", "number" or "null".
const char *type_name(const Value &value);

} // namespace kube32::api::bodies

namespace kube32::api {

// Checks an object against the schema of `kind`, in place: drops nulls and unknown fields, and normalizes
// quantities, times and volumes. `mode` is the parameter fieldValidation; `raw` is the valid JSON that the
// object was parsed from, if duplicate fields are to be reported. Adds to `warnings`. 400, 422 or 503.
Failure check_fields(std::string_view kind, Value &object, std::string_view mode, Value &warnings,
                     std::string_view raw = {});
// decode() and check_fields() of a call's body that is not stored, such as a Binding.
Failure decode_body(Call &call, std::string_view kind, std::string_view api_version, Value &into);

} // namespace kube32::api
