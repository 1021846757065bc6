// Removes finalizers on behalf of controllers.
#pragma once

#include "kube32/api/cluster.hpp"

namespace kube32::controllers {

// `object` must be the stored version.
inline api::Failure remove_finalizer(api::Cluster &cluster, Value object, std::string_view name) {
    Value finalizers = object.at("metadata.finalizers");
    finalizers.remove(name);
    object.edit("metadata").set_or_erase("finalizers", finalizers);
    return cluster.update(object);
}

} // namespace kube32::controllers
