// The kinds that the API serves, from the contract's resources.yaml.
#pragma once

#include "kube32/formats/strings.hpp"
#include "kube32/generated/api_kinds.hpp"

#include <span>

namespace kube32::api {

enum class Storage : uint8_t { stored, computed, metrics, review };

struct Subresource {
    std::string_view name;
    WordList verbs;
};

struct Resource {
    Kind id;
    Storage storage;
    bool namespaced;
    std::string_view group, version, api_version, kind, plural;
    std::string_view prefix; // of its keys in the store: "/registry/pods/"
    WordList verbs;
    WordList field_selectors; // besides metadata.name and metadata.namespace
    std::span<const Subresource> subresources;

    const Subresource *subresource(std::string_view name) const;
    // The store key of an object. `space` is ignored for cluster-scoped kinds.
    std::string key(std::string_view space, std::string_view name) const;
};

// One for each Kind. Only find_resource() also knows the Events of events.k8s.io.
std::span<const Resource> resources();
const Resource &resource_of(Kind kind);
// These return nullptr for a kind that is not served.
const Resource *find_resource(std::string_view group, std::string_view version, std::string_view plural);
const Resource *find_kind(std::string_view kind);
const Resource *resource_of_key(std::string_view key);

} // namespace kube32::api
