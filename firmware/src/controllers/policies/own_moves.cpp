// The policy Auto: pods leave a node under memory pressure, and follow kube32.io/placement: fastest.
//
// A pod moves by itself at most once in own_move_ms. A migration that a user asked for also starts that
// cooldown, or the pod would go straight back. A restart of the control plane clears the cooldowns.
#include "kube32/api/formats/blockers.hpp"
#include "kube32/api/formats/checkpoints.hpp"
#include "kube32/api/formats/needs.hpp"
#include "kube32/api/formats/policies.hpp"
#include "kube32/controllers/migration.hpp"
#include "kube32/controllers/node_match.hpp"
#include "kube32/controllers/placement_controller.hpp"
#include "kube32/controllers/placer.hpp"
#include "kube32/generated/limits.hpp"

namespace kube32::controllers {

using namespace api;

namespace {

// Its keys are those of pods, for placement, and the names of nodes, for memory pressure.
class OwnMoves final : public PlacementController {
  public:
    explicit OwnMoves(Cluster &in) : PlacementController(in) {
        for (const Kind kind : {Kind::Node, Kind::Checkpoint, Kind::Pod}) {
            watch(kind);
        }
    }

  private:
    // A node that joins writes its object several times.
    static constexpr uint32_t settle_ms = 1000;

    void changed(Kind kind, const Value &old, const Value &now) override {
        const std::string key = key_of(now ? now : old);
        bool may_go_faster;
        if (kind == Kind::Checkpoint) {
            may_go_faster = old && is_final(now) && !is_final(old) && seekers_.has(pod_key_of(now));
            if (is_open(old) && now.is("status.phase", "Completed") && trigger_of(now).empty()) {
                cool_down(pod_key_of(now), limits::own_move_ms);
            }
        } else if (kind == Kind::Node) {
            may_go_faster = offer_changed(old, now);
            if (is_true(now, "MemoryPressure")) {
                add(key);
            }
        } else {
            seekers_.set_or_erase(key, wants_fastest(now) && moves_by_itself(now));
            may_go_faster =
                seekers_.has(key) || node_of(old) != node_of(now) || is_finished(old) != is_finished(now);
        }
        if (!now && kind != Kind::Checkpoint) {
            cooldowns_.erase(key);
            drop(key);
        }
        for (const Member &seeker : may_go_faster ? seekers_ : Value::none()) {
            add_after(seeker.key(), settle_ms);
        }
    }

    Failure sync(std::string_view key, NodeQueries &queries) override {
        if (waits_until(key, cooldowns_[key].integer())) {
            return {};
        }
        if (!contains(key, "/")) {
            return relieve(cluster.get(Kind::Node, key), queries);
        }
        return seekers_.has(key) ? speed_up(cluster.get(Kind::Pod, key), queries) : Failure();
    }

    Failure speed_up(const Value &pod, NodeQueries &queries) {
        const int64_t own = speed_of(cluster.get(Kind::Node, node_of(pod)));
        Value faster;
        for (const Value &node : cluster.list(Kind::Node)) {
            if (own != 0 && speed_of(node) / int64_t(limits::faster_node_ratio) >= own) {
                faster.push(name_of(node));
            }
        }
        if (!faster || !can_move(pod)) {
            return {};
        }
        std::string target;
        K32_TRY(cluster.placer->elsewhere(queries, pod, target));
        if (!faster.contains(target)) {
            // A node can regain capacity without any change to an object.
            return poll(key_of(pod), uint32_t(limits::pressure_move_ms));
        }
        return move(pod, target, "placement");
    }

    // Moves the pod that requests the most memory, among those that another node takes.
    Failure relieve(const Value &node, NodeQueries &queries) {
        if (!is_true(node, "MemoryPressure")) {
            return {};
        }
        Value requests;
        for (const Value &pod : cluster.list(Kind::Pod)) {
            if (node_of(pod) == name_of(node) && can_move(pod)) {
                requests.set(key_of(pod), pod_requests(pod)["memory"]);
            }
        }
        requests.sort([](const Member &a, const Member &b) { return a.integer() > b.integer(); });
        for (const Member &request : requests) {
            const Value pod = cluster.get(Kind::Pod, request.key());
            std::string target;
            K32_TRY(cluster.placer->elsewhere(queries, pod, target));
            if (!target.empty()) {
                K32_TRY(move(pod, target, "memory-pressure"));
                break;
            }
        }
        cool_down(name_of(node), limits::pressure_move_ms);
        return poll(name_of(node), uint32_t(limits::pressure_move_ms));
    }

    bool can_move(const Value &pod) const {
        return moves_by_itself(pod) && has_started(pod) && !is_finished(pod) && !is_deleting(pod) &&
               restore_from(pod).is_null() && now_ms() >= cooldowns_[key_of(pod)].integer() &&
               !blockers_of(pod, nullptr) && !unfinished_checkpoints(cluster, pod);
    }

    // The cooldown starts even if the migration fails.
    Failure move(const Value &pod, std::string_view target, const char *trigger) {
        K32_TRY(cluster.create(
            Kind::Checkpoint,
            new_checkpoint(pod, trigger, make_json("{action:'Move',target:{nodeName:$}}", target))));
        cool_down(key_of(pod), limits::own_move_ms);
        return {};
    }

    void cool_down(std::string_view key, uint64_t ms) { cooldowns_.set(key, now_ms() + int64_t(ms)); }

    Value seekers_;   // the keys of the Auto pods that want the fastest node
    Value cooldowns_; // until when, by key
};

} // namespace

void install_own_moves(Cluster &cluster) {
    cluster.add<OwnMoves>(cluster);
}

} // namespace kube32::controllers
