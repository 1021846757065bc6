// The value of the label pod-template-hash.
#pragma once

#include "kube32/json/value.hpp"

namespace kube32::api {

inline constexpr char template_hash_label[] = "pod-template-hash";
// Kubernetes' alphabet for generated names: no vowels, so that they form no words.
inline constexpr std::string_view generated_name_alphabet = "bcdfghjklmnpqrstvwxz2456789";

// Ten characters over the canonical JSON of a pod template, without its own hash label.
std::string template_hash(const Value &pod_template);

} // namespace kube32::api
