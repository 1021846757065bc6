#include "kube32/controllers/scheduling.hpp"

#include "kube32/api/formats/needs.hpp"
#include "kube32/api/formats/policies.hpp"
#include "kube32/api/formats/releases.hpp"
#include "kube32/api/template_hash.hpp"
#include "kube32/controllers/hardware_match.hpp"
#include "kube32/controllers/node_match.hpp"
#include "kube32/controllers/placer.hpp"
#include "kube32/controllers/saved_states.hpp"
#include "kube32/formats/quantity.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"

#include <algorithm>
#include <tuple>

namespace kube32::controllers {

using namespace api;

namespace {

// The least pod budget of a node whose budget shrinks; 0 for any other.
int64_t memory_floor(const Value &node) {
    return std::max<int64_t>(Quantity::of(annotation(node, names::ann_memory_floor).str()).to_int(), 0);
}

} // namespace

bool is_pinned_by_template(const Cluster &cluster, const Value &pod) {
    const Value &reference = controller_of(pod);
    const Value owner = cluster.get(reference.is("kind", "Job") ? Kind::Job : Kind::Deployment,
                                    namespace_of(pod), reference.str("name"));
    const Value &revision = owner.at("status.history").find("hash", labels_of(pod)[template_hash_label]);
    return owner.is("spec.template.spec.nodeName", node_of(pod)) ||
           revision.is("template.spec.nodeName", node_of(pod));
}

// Each reason has two texts: one about a single node, and one that follows a count of nodes.
class Choice::Refusals {
  public:
    explicit Refusals(bool is_single) : is_single_(is_single) {}
    Value texts;

    void add(std::string_view counted, std::string_view single, std::string_view first = {},
             std::string_view second = {}) {
        const Arg fields[] = {"", first, second};
        texts.push(is_single_ ? detail::say(single, fields + 1, 2) : detail::say(counted, fields, 3));
    }
    void add_taint(const Value &taint) {
        const std::string_view key = taint.str("key"), value = taint.str("value");
        add(text::scheduling::taint.text, text::node_refusals::taint.text,
            is_single_ && !value.empty() ? cat(key, "=", value) : cat(key), value);
    }

  private:
    const bool is_single_;
};

#define K32_REASON(name) text::scheduling::name.text, text::node_refusals::name.text

Choice::Choice(const Cluster &cluster, const Value &its_pod)
    : pod(its_pod), cluster_(cluster), load_(cluster, pod, cluster.placer->bookings),
      wanted_(pod_requests(pod)), neighbours_(pod, nodes, load_.tenants) {
    for (const Value &each : cluster.list(Kind::Node)) {
        nodes.set(name_of(each), each);
    }
    excluded.push(node_of(pod));
}

Choice::~Choice() = default;

void Choice::check_rules(const Value &candidate, Refusals &found) const {
    if (excluded.contains(name_of(candidate))) {
        found.add(K32_REASON(excluded));
    }
    if (!is_true(candidate, "Ready")) {
        found.add(K32_REASON(not_ready));
    }
    if (is_cordoned(candidate) &&
        !(allows_cordoned &&
          tolerated(pod, make_json("{key:$,effect:'NoSchedule'}", names::taint_unschedulable)))) {
        found.add(K32_REASON(unschedulable));
    }
    for (const Value &taint : untolerated_taints(candidate, pod)) {
        // This taint only mirrors the cordon, and outlasts it for a moment.
        if (!taint.is("key", names::taint_unschedulable)) {
            found.add_taint(taint);
        }
    }
    if (!has_labels(labels_of(candidate), pod.at("spec.nodeSelector")) ||
        !has_labels(labels_of(candidate), selector) || !matches_required_affinity(candidate, pod)) {
        if (const std::string label = scan_label(candidate, pod.at("spec.nodeSelector")); !label.empty()) {
            found.add(K32_REASON(i2c_scan), label);
        } else {
            found.add(K32_REASON(selector));
        }
    }
    if (const std::string_view name = missing_capability(candidate, pod); !name.empty()) {
        found.add(K32_REASON(capability), name);
    }
    for (const Value &holder : volumes_on) {
        if (holder != name_of(candidate)) {
            found.add(K32_REASON(volume_node));
            break;
        }
    }
    // A Device's pod is replaced on its node whatever that runs, because nothing else can drive its hardware.
    if (!controller_of(pod).is("kind", "Device") ||
        pod.at("spec.nodeSelector")["kubernetes.io/hostname"] != name_of(candidate)) {
        const std::string_view version = candidate.str("status.nodeInfo.kubeletVersion");
        const std::string_view needed = annotation(pod, names::ann_min_release).str();
        if (is_outside_window(version)) {
            found.add(K32_REASON(outside_window));
        } else if (is_before(version, needed)) {
            found.add(K32_REASON(lacks_imports), needed);
        }
    }
    if (lacks_storage(candidate, pod)) {
        found.add(K32_REASON(storage));
    }
    if (load_.ports_taken_on.contains(name_of(candidate))) {
        found.add(K32_REASON(host_ports));
    }
    if (neighbours_.misses_company(candidate)) {
        found.add(K32_REASON(pod_affinity));
    } else if (neighbours_.avoids(candidate)) {
        found.add(K32_REASON(pod_anti_affinity));
    } else if (neighbours_.is_repelled(candidate)) {
        found.add(K32_REASON(pod_repelled));
    }
}

void Choice::check_resources(const Value &candidate, Refusals &found) const {
    const Value offered = allocatable(candidate);
    const Value used = with_socket_charge(load_.used[name_of(candidate)], candidate);
    for (const Member &amount : with_socket_charge(wanted_, candidate)) {
        const std::string_view name = amount.key();
        const bool is_unreported = name == "ephemeral-storage" && !offered.has(name);
        if (is_unreported || grants_by_pin(candidate, name) ||
            amount.integer() <= std::max<int64_t>(offered[name].integer(), 0) - used[name].integer()) {
            continue;
        }
        if (name == "pods") {
            found.add(K32_REASON(too_many_pods));
        } else {
            found.add(K32_REASON(insufficient), name);
        }
    }
}

// Without `all`: the first broken rule, or else the resources that are short, or else the restore's
// obstacles.
Value Choice::refusals(const Value &candidate, bool all) const {
    Refusals found(all);
    check_rules(candidate, found);
    if (!all && found.texts) {
        return make_json("[$]", found.texts.item(0));
    }
    check_resources(candidate, found);
    if (!all && !found.texts) {
        if (const std::string why = hardware_refusal(cluster_, candidate, pod); !why.empty()) {
            found.add(text::scheduling::hardware.text, {}, why);
        }
    }
    if (all || !found.texts) {
        for (const Value &obstacle : unfit[name_of(candidate)]) {
            found.add(K32_REASON(cannot_restore), obstacle.str());
        }
    }
    return found.texts ? found.texts : Value::array();
}

#undef K32_REASON

Value Choice::reasons_against(const Value &candidate) const {
    return refusals(candidate, true);
}

// Whether the node would take the pod if its budget were only its floor. The memory above that is the
// control plane's, so pods borrow it last.
bool Choice::stays_within_floor(const Value &candidate) const {
    const int64_t floor = memory_floor(candidate);
    if (floor == 0) {
        return true;
    }
    const int64_t free = floor - load_.charges[name_of(candidate)].integer();
    const bool minds_pressure =
        !tolerated(pod, make_json("{key:$,effect:'NoSchedule'}", names::taint_memory_pressure));
    return free >= pod_charge(pod) && !(minds_pressure && free < int64_t(limits::node_memory_pressure_bytes));
}

// The share of cpu, memory and pods that is left while the pod runs, from 0 to 1. Of a budget that shrinks,
// only the floor counts.
double Choice::free_share(const Value &candidate) const {
    Value offered = allocatable(candidate);
    if (const int64_t floor = memory_floor(candidate); floor > int64_t(limits::pod_pool_overhead_bytes)) {
        offered.set("memory", (floor - int64_t(limits::pod_pool_overhead_bytes)) / 1024 * 1024);
    }
    double sum = 0;
    int count = 0;
    for (const char *name : {"cpu", "memory", "pods"}) {
        if (const auto total = double(offered[name].integer()); total != 0) {
            sum += (total - double(load_.used[name_of(candidate)][name].integer()) -
                    double(wanted_[name].integer())) /
                   total;
            count++;
        }
    }
    return count == 0 ? 0 : sum / count;
}

// The node with the most free capacity and the fewest siblings; among equals the first by name.
// A single replica prefers the node with its newest saved state. During a rollout it has one sibling.
void Choice::choose_among(const Value &fitting) {
    int most_siblings = 1, heaviest = 1;
    int64_t siblings = 0, newest = 0;
    const std::string workload = saved_states::workload_of(pod);
    for (const Value &count : load_.siblings) {
        siblings += count.integer();
        most_siblings = std::max(most_siblings, int(count.integer()));
    }
    for (const Value &name : fitting) {
        heaviest = std::max(heaviest, preferred_weight(nodes[name], pod));
        newest = std::max(newest, saved_states::generation(nodes[name], workload));
    }
    double best = 0;
    for (const Value &name : fitting) {
        const Value &candidate = nodes[name];
        const double spread = 1 - double(load_.siblings[name].integer()) / most_siblings;
        const double liked = double(preferred_weight(candidate, pod)) / heaviest;
        // More than free capacity and spreading together, and less than a PreferNoSchedule taint.
        const double state =
            siblings <= 1 && saved_states::generation(candidate, workload) == newest ? 2.5 : 0;
        // Stored, so that x87's extra precision cannot break a tie.
        const volatile double score = free_share(candidate) + spread + 2 * liked +
                                      neighbours_.liking(candidate) / 50.0 - 3 * soft_taints(candidate, pod) +
                                      state;
        if (node.empty() || score > best) {
            best = score;
            node = name.str();
        }
    }
}

bool Choice::choose() {
    node.clear();
    reason.clear();
    Value fitting, counts;
    const bool keeps_files = bool(volume_claims(pod));
    // Memory within the floor counts first, then storage that is not in flash, then speed.
    std::tuple<bool, bool, int64_t> best_rank;
    for (const Member &candidate : nodes) {
        if (only && only != candidate.key()) {
            continue;
        }
        const Value found = refusals(candidate, false);
        for (const Value &refusal : found) {
            add_amount(counts, refusal.str(), 1);
        }
        const int64_t speed = wants_fastest(pod) ? speed_of(candidate) : 0;
        const std::tuple rank(stays_within_floor(candidate), keeps_files && flash_capacity(candidate) == 0,
                              speed);
        if (!found && rank >= best_rank) {
            if (rank > std::exchange(best_rank, rank)) {
                fitting = Value();
            }
            fitting.push(candidate.key());
        }
    }
    if (fitting) {
        choose_among(fitting);
        return true;
    }
    Value reasons;
    for (const Member &count : counts) {
        reasons.push(cat(count, count.key()));
    }
    reasons.sort();
    reason = nodes ? say(text::scheduling::none, nodes.size(), join(reasons, ", "))
                   : say(text::scheduling::no_nodes);
    return false;
}

} // namespace kube32::controllers
