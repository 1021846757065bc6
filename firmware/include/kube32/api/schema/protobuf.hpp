// Decodes request bodies in Kubernetes' protobuf format. As in Go, zero values are left out.
#pragma once

#include "kube32/api/status.hpp"

namespace kube32::api::protobuf {

inline constexpr std::string_view media_type = "application/vnd.kubernetes.protobuf";

// 400 if the body is malformed, 415 if its kind has no field numbers, or 503.
Failure decode(std::string_view data, Value &into);

} // namespace kube32::api::protobuf
