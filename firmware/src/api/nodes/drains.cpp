#include "kube32/api/nodes/drains.hpp"

#include "kube32/api/formats/checkpoints.hpp"
#include "kube32/api/formats/needs.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/storage/store.hpp"

namespace kube32::api {

void note_listing(Call &call) {
    std::string_view selector = call.q("fieldSelector");
    if (call.resource->id == Kind::Pod && call.ns.empty() && call.user.node().empty() &&
        consume(selector, "spec.nodeName=")) {
        mark_drained(call.cluster, selector);
    }
}

void mark_drained(Cluster &cluster, std::string_view node) {
    if (!is_cordoned(cluster.get(Kind::Node, {}, node))) {
        return;
    }
    for (const Value &checkpoint : cluster.list(Kind::Checkpoint)) {
        if (is_open(checkpoint) && !is_eviction(checkpoint) && checkpoint.is("status.nodeName", node)) {
            Value marked = checkpoint;
            marked.edit_at("metadata.annotations").set(names::ann_drained, "true");
            // Not as a controller, whose writes the journal may delay. A full store must not fail a read.
            (void)cluster.store.put(resource_of(Kind::Checkpoint).key(namespace_of(marked), name_of(marked)),
                                    marked.dump());
        }
    }
}

} // namespace kube32::api
