// The life cycle of claims: creates those that pods name, protects them while they are in use, and has their
// node delete their data.
#include "kube32/api/computed/references.hpp"
#include "kube32/api/nodes/kubelets.hpp"
#include "kube32/controllers/claims/binding.hpp"
#include "kube32/controllers/controller.hpp"
#include "kube32/controllers/finalizers.hpp"
#include "kube32/controllers/node_match.hpp"
#include "kube32/controllers/workloads.hpp"
#include "kube32/formats/quantity.hpp"
#include "kube32/generated/events.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::controllers {

using namespace api;

namespace {

constexpr Kind claim_kind = Kind::PersistentVolumeClaim;
constexpr uint32_t claim_removal_ms = 30000;

class ClaimKeeper final : public Controller {
  public:
    explicit ClaimKeeper(Cluster &in) : Controller(in) {
        watch(claim_kind);
        watch(Kind::Pod);
        watch(Kind::Node);
    }

    void changed(Kind kind, const Value &old, const Value &now) override {
        const Value &object = now ? now : old;
        if (kind == Kind::Node) {
            if (flash_capacity(old) != flash_capacity(now)) {
                add_all(claim_kind);
            }
            return;
        }
        if (kind == Kind::Pod) {
            for (const Member &use : claims::of(object)) {
                add(cat(namespace_of(object), "/", use.key()));
            }
            return;
        }
        if (!old || !now) {
            states_.erase(key_of(object));
        }
        add(key_of(object));
    }

    Failure reconcile(std::string_view key) override {
        Value claim = cluster.get(claim_kind, key);
        std::string_view name = key;
        const std::string_view ns = consume_until(name, '/');
        Value users, first_user; // scheduled and not finished
        for (const Value &pod : cluster.list(Kind::Pod, ns)) {
            const Value uses = claims::of(pod);
            if (!uses.has(name) || is_finished(pod)) {
                continue;
            }
            if (!claim && !is_deleting(pod)) {
                return create_for(pod, key, name, uses[name]);
            }
            if (!node_of(pod).empty()) {
                first_user = users ? first_user : pod;
                users.push(name_of(pod));
            }
        }
        if (!claim) {
            states_.erase(key);
            return {};
        }
        if (is_deleting(claim)) {
            return release(claim, key, join(users, ", "));
        }
        if (!has_finalizer(claim, names::finalizer_pvc)) {
            claim.edit_at("metadata.finalizers").push(names::finalizer_pvc);
            return cluster.update(claim);
        }
        return claim.is("status.phase", "Bound") ? correct_capacity(claim) : advance(claim, key, first_user);
    }

  private:
    // A claim shows no more than its node's flash holds. Once it has left the flash, it shows its request
    // again.
    Failure correct_capacity(const Value &claim) {
        const Value node = cluster.get(Kind::Node, "", claims::holder(claim).str());
        const int64_t flash = flash_capacity(node);
        const int64_t shown = Quantity::of(claim.str("status.capacity.storage")).to_int();
        std::string size(claim.str("spec.resources.requests.storage"));
        const bool has_left = flash == 0 && annotation(node, names::ann_storage) == "true" &&
                              shown == limits::flash_storage_bytes && shown < Quantity::of(size).to_int();
        if (flash != 0 && shown > flash) {
            size = Quantity{flash}.text(Quantity::Format::binary);
        } else if (!has_left) {
            return {};
        }
        return cluster.patch_status(claim, make_json("{capacity:{storage:$}}", size));
    }

    // An ephemeral volume's claim is owned by its pod. Another one is created if nobody does so in time.
    Failure create_for(const Value &pod, std::string_view key, std::string_view name,
                       const Value &claim_template) {
        if (!claim_template.is_null()) {
            const Value &metadata = claim_template["metadata"];
            return cluster.create(
                claim_kind,
                make_json("{metadata:{labels:?,annotations:?,name:$,namespace:$,ownerReferences:[$]},spec:?}",
                          metadata["labels"], metadata["annotations"], name, namespace_of(pod),
                          controller_reference(pod), claim_template["spec"]));
        }
        const uint64_t now_ms = cluster.loop.now_ms();
        const auto due_ms =
            uint64_t(states_.edit(key).set_default("due", now_ms + limits::claim_wait_ms).integer());
        if (due_ms > now_ms) {
            add_after(key, due_ms - now_ms);
            return {};
        }
        return cluster.create(claim_kind,
                              make_json("{metadata:{name:$,namespace:$,annotations:{$:$}},spec:{accessModes:"
                                        "['ReadWriteMany'],resources:{requests:{storage:'1Gi'}}}}",
                                        name, namespace_of(pod), names::ann_made_for, name_of(pod)));
    }

    // Whether `subject` differs from that of the claim's last Event.
    bool is_news(std::string_view key, Arg subject) {
        Value &state = states_.edit(key);
        const bool differs = !state.is("reported", subject);
        state.set("reported", subject);
        return differs;
    }

    // Binds the claim if a pod that uses it has a node already. Otherwise the scheduler will.
    Failure advance(const Value &claim, std::string_view key, const Value &user) {
        if (!claim.at("status.phase")) {
            return cluster.patch_status(claim, make_json("{phase:'Pending'}"));
        }
        const bool is_ours = claims::is_ours(claim);
        if (user && is_ours) {
            const Value &holder = claims::holder(claim);
            return claims::bind(cluster, user, holder ? holder.str() : node_of(user));
        }
        if (is_ours && claims::holder(claim)) {
            return claims::bind_claim(cluster, claim, claims::holder(claim).str());
        }
        if (!is_news(key, true)) {
            return {};
        }
        const Value &storage_class = claim.at("spec.storageClassName");
        if (is_ours || !storage_class) {
            cluster.event(claim, names::event_component_claims,
                          is_ours ? events::WaitForFirstConsumer : events::NoVolume);
        } else {
            cluster.event(claim, names::event_component_claims, events::ProvisioningFailed, storage_class);
        }
        return {};
    }

    // The claim stays until its node has deleted the data, or is gone.
    Failure release(const Value &claim, std::string_view key, const std::string &users) {
        if (!users.empty()) {
            if (is_news(key, users)) {
                cluster.event(claim, names::event_component_claims, events::ClaimInUse, users);
            }
            return {};
        }
        if (!has_finalizer(claim, names::finalizer_pvc)) {
            return {};
        }
        const Value &state = states_[key];
        if (!claims::holder(claim) || !claim.at("spec.volumeName") || state["removed"]) {
            return remove_finalizer(cluster, claim, names::finalizer_pvc);
        }
        if (is_removing_) {
            add_after(key, 1000);
        } else {
            cluster.tasks.spawn(remove_data(claim));
        }
        return {};
    }

    async::Task<void> remove_data(Value claim) {
        is_removing_ = true;
        const std::string target = cat("/claims/", net::escaped(claim.str("spec.volumeName")));
        const KubeletAnswer reply =
            co_await cluster.kubelets->ask(claims::holder(claim).str(), "DELETE", target, claim_removal_ms);
        co_await cluster.ready();
        is_removing_ = false;
        note_removal(claim, reply.status < 300 || reply.status == 404);
    }

    void note_removal(const Value &claim, bool is_removed) {
        const std::string key = key_of(claim);
        if (!cluster.get(claim_kind, key).is("metadata.uid", uid_of(claim))) {
            return;
        }
        Value &state = states_.edit(key);
        state.set("removed", is_removed);
        const int64_t delay_ms = std::min<int64_t>(2 * state["delay"].integer(250), claim_removal_ms);
        state.set("delay", delay_ms);
        add_after(key, is_removed ? 0 : uint64_t(delay_ms));
        if (!is_removed) {
            cluster.event(claim, names::event_component_claims, events::ClaimDataHeld, claims::holder(claim));
        }
    }

    Value states_;             // by key
    bool is_removing_ = false; // one kubelet connection at a time
};

} // namespace

void add_claim_controller(Cluster &cluster) {
    cluster.add<ClaimKeeper>(cluster);
}

} // namespace kube32::controllers
