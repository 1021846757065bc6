# Decoding and admission of objects. Clients depend on the wording, so it is kube-apiserver's where that has one.
unrecognized: "the object provided is unrecognized (must be of type {kind}): couldn't get version/kind; json parse error: {why} ({summary})"
json_end: "unexpected end of JSON input"
no_yaml: "this control plane does not parse YAML; send application/json"
not_an_object: "json: cannot unmarshal {found} into an object"
not_a_string: "json: cannot unmarshal {found} into field .{field} of type string"
wrong_type: "json: cannot unmarshal {found} into Go struct field {shape}.{path} of type {wanted}"
wrong_version: "the API version in the data ({found}) does not match the expected API version ({wanted})"
cannot_handle: '{found} in version "{version}" cannot be handled as a {kind}: {why}'
no_conversion: "converting (v1.{found}) to (core.{kind}): unknown conversion"
not_registered: 'no kind "{found}" is registered for version "{version}"'
unknown_field: 'unknown field "{path}"'
duplicate_field: 'duplicate field "{path}"'
strict: "strict decoding error: {found}"
omitted: "{count} more not shown"

time: 'parsing time "{value}" as "{layout}": cannot parse "{value}"'
base64: "illegal base64 data at input byte {at}"
quantity: "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'"
duration: '"{value}" is not a duration such as 500ms, 10s or 1m30s'

protobuf_magic: "protobuf: the body does not start with the k8s magic number"
protobuf_encoding: "protobuf: content encodings are not supported"
protobuf_no_kind: "protobuf: the body does not name a kind"
protobuf_kind: "protobuf: kind {kind} is not supported; send JSON"
protobuf_time: "protobuf: a timestamp is out of range"
protobuf_wire: "protobuf: unknown wire type {wire}"
protobuf_end: "protobuf: unexpected end of the message"
protobuf_long: "protobuf: varint is too long"
protobuf_number: "protobuf: found a number instead of a message"
protobuf_bytes: "protobuf: found bytes instead of a number"
protobuf_utf8: "protobuf: a string is not valid UTF-8"

required: "Required value"
invalid: "Invalid value: {value}: {detail}"
unsupported: "Unsupported value: {value}: supported values: {supported}"
duplicate: "Duplicate value: {value}"
forbidden: "Forbidden: {detail}"
not_found: "Not found: {value}"
too_long: "Too long: may not be more than {limit} bytes"

other_namespace: "the namespace of the provided object does not match the namespace sent on the request"
other_name: "the name of the object ({found}) does not match the name on the URL ({wanted})"
version_on_create: "resourceVersion should not be set on objects to be created"
version_form: "must be specified for an update as a number"
precondition: "Precondition failed: {what} in precondition: {wanted}, {what} in object meta: {found}"
new_finalizers: "no new finalizers can be added if the object is being deleted, found new finalizers []string{{{added}}}"
namespace_closed: "unable to create new content in namespace {name} because it is being terminated"
namespace_terminating: "namespace {name} is being terminated"
namespace_protected: "this namespace may not be deleted"
node_port_limit: "this control plane is limited to {limit} NodePorts (cluster_node_ports); delete one, or use an Ingress"

# Conditions of Table rows.
row_succeeded: "The pod has completed successfully."
row_failed: "The pod failed."

# The firmware embeds each OpenAPI document in one format.
openapi_v2: "this control plane serves /openapi/v2 only as protobuf; use /openapi/v3 for JSON"
openapi_gzip: "this control plane serves OpenAPI only compressed; send Accept-Encoding: gzip (curl --compressed)"
