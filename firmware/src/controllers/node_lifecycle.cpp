// Node health by Leases: a node that stops renewing its Lease gets Ready=Unknown and taints, until it
// resumes.
#include "kube32/api/formats/needs.hpp"
#include "kube32/controllers/migration.hpp"
#include "kube32/controllers/node_match.hpp"
#include "kube32/controllers/placement_controller.hpp"
#include "kube32/generated/api_migration.hpp"
#include "kube32/generated/events.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/platform/steady_cluster.hpp"

#include <algorithm>

namespace kube32::controllers {

using namespace api;

namespace {

void set_taint(Value &taints, std::string_view key, bool is_wanted, bool evicts = false) {
    Value missing = make_json("[?,?]", is_wanted ? "NoSchedule" : "", is_wanted && evicts ? "NoExecute" : "");
    for (Member &taint : taints.edit_each()) {
        if (!taint.is("key", key)) {
            continue;
        }
        if (missing.contains(taint["effect"])) {
            missing.remove(taint["effect"]);
        } else {
            taints.erase_member(taint);
        }
    }
    for (const Value &effect : missing) {
        taints.push(make_json("{key:$,effect:$,timeAdded:?}", key, effect,
                              effect == "NoExecute" ? now_rfc3339() : std::string()));
    }
}

// The taints of others, and ours for the node's conditions and its cordon.
Value wanted_taints(const Value &node) {
    Value taints = node.at("spec.taints");
    set_taint(taints, names::taint_unreachable, is_lost(node), true);
    set_taint(taints, names::taint_not_ready, !is_lost(node) && !is_true(node, "Ready"), true);
    for (const Member &taint : Value::wrap(contract::condition_taints)) {
        set_taint(taints, taint.str(), is_true(node, taint.key()));
    }
    set_taint(taints, names::taint_unschedulable, is_cordoned(node));
    return taints ? taints : Value();
}

class NodeLifecycle final : public PlacementController {
  public:
    explicit NodeLifecycle(Cluster &in) : PlacementController(in), ticked_ms_(now_ms()) {
        watch(Kind::Node);
        registered_ = Value(); // those were there before
        watch(Kind::Lease);
        if (!platform::is_cluster_steady) {
            add(tick_key);
        }
    }

  private:
    static constexpr std::string_view tick_key = "/";
    static constexpr uint32_t tick_ms = 1000;
    static constexpr int64_t stall_ms = 3000;

    static uint64_t lost_ms() { return platform::tolerated_silence(limits::node_lost_ms); }

    void changed(Kind kind, const Value &old, const Value &now) override {
        const std::string_view name = name_of(now ? now : old);
        if (kind == Kind::Lease) {
            if (namespace_of(now) == names::lease_namespace && heard_.has(name)) {
                hear(name);
            }
            return;
        }
        if (!now) {
            heard_.erase(name);
        } else if (!old) {
            registered_.set(name, true);
            hear(name);
        } else if (is_true(now, "Ready") && !is_true(old, "Ready")) {
            hear(name); // a kubelet that has just started may report before its first renewal
        } else if (is_true(old, "Ready") && !is_true(now, "Ready")) {
            unready_.set(name, true);
        }
        add(name);
    }

    void hear(std::string_view name) {
        heard_.set(name, now_ms());
        add_after(name, lost_ms());
    }

    // While the control plane stood still or could not write, no node could renew its Lease.
    void discount_stall() {
        const int64_t now = now_ms(), gap_ms = now - std::exchange(ticked_ms_, now);
        if (gap_ms > stall_ms) {
            for (Member &time : heard_.edit_each()) {
                time = Value(std::min(now, time.integer() + gap_ms));
            }
        }
    }

    Failure sync(std::string_view name, NodeQueries &) override {
        discount_stall();
        if (name == tick_key) {
            return poll(name, cluster.loop.until_beat(tick_ms));
        }
        const bool is_new = registered_.erase(name), became_unready = unready_.erase(name);
        const Value node = cluster.get(Kind::Node, name);
        if (!node) {
            return {};
        }
        if (is_new) {
            cluster.event(node, names::event_component_node_lifecycle, events::RegisteredNode, name);
        }
        if (became_unready) {
            cluster.event(node, names::event_component_node_lifecycle, events::NodeNotReady, name);
        }
        if (!waits_until(name, heard_[name].integer() + int64_t(lost_ms())) && !is_lost(node)) {
            return set_unknown(node);
        }
        const Value taints = wanted_taints(node);
        return node.is("spec.taints", taints) ? Failure()
                                              : cluster.patch(node, make_json("{spec:{taints:$}}", taints));
    }

    Failure set_unknown(const Value &node) {
        Value types = make_json("['Ready']"), conditions;
        for (const Value &each : node.at("status.conditions")) {
            push_unique(types, each["type"]);
        }
        types.remove("NetworkUnavailable"); // the control plane's own: the kubelet would not reset it
        types.sort();
        for (const Value &type : types) {
            set_condition(conditions, type, "Unknown", text::nodes::unknown_reason,
                          text::nodes::unknown_message);
        }
        return cluster.patch_strategic(node, make_json("{status:{conditions:$}}", conditions), "status");
    }

    int64_t ticked_ms_;
    Value heard_;                // when, by node
    Value registered_, unready_; // the nodes that are due an event
};

} // namespace

void install_node_lifecycle(Cluster &cluster) {
    cluster.add<NodeLifecycle>(cluster);
}

} // namespace kube32::controllers
