// Kubernetes' syntax rules for names, labels and keys.
#pragma once

#include "kube32/json/value.hpp"

namespace kube32::api::syntax {

// Returns an array of the messages of the rules that a value breaks; null if it is valid.
using Rule = Value(std::string_view value);

Rule subdomain;      // the names of most objects
Rule label;          // namespaces, containers and volumes
Rule service;        // a DNS-1035 label
Rule wildcard;       // "*." and a subdomain
Rule qualified_name; // label keys
Rule label_value;
Rule config_key; // of a ConfigMap or Secret
Rule env_name;
Rule port_name;
Rule header_name;
Rule prefixed_path; // "example.com/ingress"
Rule inner_path;    // relative, and without ".."

// Whether a field path names one label or annotation: metadata.labels['app'].
bool is_subscript(std::string_view path);
// Whether it is a SHA-256 in lower-case hex.
bool is_digest(std::string_view value);

} // namespace kube32::api::syntax

namespace kube32::api::addresses {

// An IPv4 or IPv6 address, without a zone.
bool is_ip(std::string_view text);

} // namespace kube32::api::addresses
