// The end of a restore outside an open migration.
//
// A pod that has started stops naming its Checkpoint. One that its node cannot restore goes to another node
// or waits for one. It restarts without state only if the snapshot itself is unusable.
#include "kube32/api/formats/checkpoints.hpp"
#include "kube32/api/formats/needs.hpp"
#include "kube32/controllers/checkpoint/refusals.hpp"
#include "kube32/controllers/checkpoint/replacement.hpp"
#include "kube32/controllers/checkpoint/whereabouts.hpp"
#include "kube32/controllers/migration.hpp"
#include "kube32/controllers/placement_controller.hpp"
#include "kube32/controllers/placer.hpp"
#include "kube32/formats/times.hpp"
#include "kube32/generated/events.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_migration.hpp"
#include "kube32/generated/names.hpp"

#include <algorithm>

namespace kube32::controllers {

using namespace api;

namespace {

// The node's message if it lacks the memory for the pod, or cannot load its module.
const Value &stall_message(const Value &pod) {
    for (const Text<0> *reason :
         {&text::reasons::no_memory, &text::reasons::config_error, &text::reasons::image_backoff}) {
        if (const Value &message = waiting_message(pod, *reason)) {
            return message;
        }
    }
    return Value::none();
}

class Restores final : public PlacementController {
  public:
    explicit Restores(Cluster &in) : PlacementController(in) {
        cluster.subscribe(Kind::Checkpoint, *this);
        watch(Kind::Pod);
    }

  private:
    void changed(Kind kind, const Value &old, const Value &now) override {
        if (kind == Kind::Checkpoint) {
            if (!is_open(now)) {
                add(pod_key_of(now ? now : old));
            }
        } else if (!restore_from(now).is_null()) {
            add(key_of(now));
        }
    }

    Failure sync(std::string_view key, NodeQueries &queries) override {
        const Value pod = cluster.get(Kind::Pod, key);
        if (restore_from(pod).is_null() || is_deleting(pod)) {
            return {};
        }
        const Value checkpoint = cluster.get(Kind::Checkpoint, namespace_of(pod), restore_from(pod).str());
        if (is_open(checkpoint)) {
            return {};
        }
        const Value &refused = restore_error(pod);
        if (!has_started(pod) && has_data(checkpoint) && checkpoint.is("status.phase", "Saved") &&
            !is_daemon_pod(pod)) {
            const Value &why = refused ? refused : stall_message(pod);
            bool leaves = false;
            if (refused) {
                K32_TRY(may_restore_elsewhere(cluster, queries, pod, leaves));
            } else if (why && (controller_of(pod) || is_periodic(checkpoint))) {
                std::string next;
                K32_TRY(cluster.placer->elsewhere(queries, pod, next));
                if (next.empty()) {
                    return poll(key, 5000);
                }
                leaves = true;
            }
            if (leaves) {
                cluster.placer->note_refusal(pod, why.str(), !refused);
                return restart(pod, {}, name_of(checkpoint),
                               say(text::failures::restore_elsewhere, node_of(pod), why));
            }
        }
        if (refused && pod.is("status.phase", "Failed")) {
            const Fallback fallback(cluster, pod, refused.str());
            return restart(pod, fallback.node, fallback.checkpoint, fallback.message);
        }
        return has_started(pod) ? finish(pod, checkpoint) : Failure();
    }

    Failure restart(const Value &pod, std::string_view node, std::string_view checkpoint, Arg message) {
        Value replaced;
        K32_TRY(replace(cluster, pod, node, checkpoint, Require::nothing, &replaced));
        cluster.event(replaced, names::event_component_controller, events::MoveFailed, restore_from(pod),
                      message);
        return {};
    }

    Failure finish(const Value &pod, const Value &checkpoint) {
        K32_TRY(cluster.patch(pod, make_json("{metadata:{annotations:{$:null}}}", names::ann_restore_from)));
        if (!checkpoint.is("status.phase", "Completed")) {
            const auto age_ms = millis_since(checkpoint.str("status.takenAt"));
            cluster.event(pod, names::event_component_controller, events::Restored, node_of(pod),
                          restore_from(pod),
                          age_ms ? human_duration(std::max<int64_t>(0, *age_ms / 1000))
                                 : say(text::migration::unknown_age));
        }
        return {};
    }
};

} // namespace

void install_restores(Cluster &cluster) {
    cluster.add<Restores>(cluster);
}

} // namespace kube32::controllers
