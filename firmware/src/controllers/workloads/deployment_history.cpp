// Reads, trims and writes status.history.
#include "deployment_history.hpp"

#include "kube32/api/template_hash.hpp"
#include "kube32/generated/limits.hpp"

namespace kube32::controllers {

namespace {

bool by_number(const Revision &a, const Revision &b) {
    return a.number() < b.number();
}

} // namespace

bool Revision::is_older_than(const Revision &other) const {
    const int order = row.str("createdAt").compare(other.row.str("createdAt"));
    return order != 0 ? order < 0 : number() < other.number();
}

Value Revision::new_row() const {
    Value made = row;
    made.set_or_erase("replicas", replicas);
    if (replicas == 0) {
        made.erase("desiredReplicas");
        made.erase("maxReplicas");
    }
    return made;
}

void sort_revisions(Revisions &revisions, bool (*less)(const Revision &, const Revision &)) {
    for (size_t end = 1; end < revisions.size(); end++) {
        for (size_t at = end; at > 0 && less(*revisions[at], *revisions[at - 1]); at--) {
            std::swap(revisions[at], revisions[at - 1]);
        }
    }
}

DeploymentHistory::DeploymentHistory(const Value &deployment)
    : deployment_(deployment), storage_(deployment.at("status.history").size() + 1) {
    const std::string hash = template_hash(deployment.at("spec.template"));
    for (const Value &row : deployment.at("status.history")) {
        Revision *revision = &storage_[revisions.size()];
        revision->row = row;
        revision->replicas = std::clamp<int64_t>(row["replicas"].integer(), 0, INT32_MAX);
        revisions.push_back(revision);
        if (current == nullptr && revision->hash() == hash) {
            current = revision;
        }
    }
    sort_revisions(revisions, by_number);
    has_current = current != nullptr;
    if (!has_current) {
        current = &storage_.back();
        current->row = make_json("{revision:1,hash:$,createdAt:?}", hash, now_rfc3339());
    }
    current->row.set("template", deployment.at("spec.template")); // even if it did not fit into the history
}

DeploymentHistory::~DeploymentHistory() = default;

Value DeploymentHistory::hashes() const {
    Value all;
    for (const Revision &revision : storage_) {
        if (revision.hash()) {
            all.push(revision.hash());
        }
    }
    return all;
}

void DeploymentHistory::add(const OwnedPod &pod) {
    for (Revision &revision : storage_) {
        if (revision.hash() != pod.hash) {
            continue;
        }
        if (pod.is_terminating) {
            revision.has_terminating = true;
        } else {
            revision.pods.push_back(&pod);
            revision.serving += pod.is_available;
        }
    }
}

void DeploymentHistory::renumber() {
    for (const Revision *other : revisions) {
        if (other != current && other->number() >= current->number() && other->number() < INT64_MAX) {
            current->row.set("revision", other->number() + 1);
        }
    }
    current->row.set_or_erase("changeCause", annotation(deployment_, "kubernetes.io/change-cause"));
    sort_revisions(revisions, by_number);
}

void DeploymentHistory::begin() {
    if (!std::exchange(has_current, true)) {
        revisions.push_back(current);
    }
}

size_t DeploymentHistory::bytes() const {
    size_t total = 0;
    for (const Revision *revision : revisions) {
        total += revision->new_row().dump_size();
    }
    return total;
}

void DeploymentHistory::trim() {
    Revisions unused;
    for (Revision &revision : storage_) {
        if (&revision == current || revision.replicas != 0 || !revision.pods.empty() ||
            revision.has_terminating) {
            continue;
        }
        if (revision.row["template"]) {
            unused.push_back(&revision);
        } else {
            std::erase(revisions, &revision);
        }
    }
    sort_revisions(unused, by_number);
    int64_t excess = int64_t(unused.size()) -
                     deployment_.at("spec.revisionHistoryLimit").integer(limits::deployment_history);
    for (Revision *revision : unused) {
        if (excess-- <= 0 && bytes() <= limits::deployment_history_bytes) {
            break;
        }
        std::erase(revisions, revision);
    }
}

Value DeploymentHistory::rows() const {
    size_t left = bytes();
    Value all = Value::array();
    for (size_t at = revisions.size(); at-- > 0;) {
        Value &row = all.insert(0, revisions[at]->new_row());
        if (left > limits::deployment_history_bytes) {
            left -= row.dump_size();
            row.erase("template");
        }
    }
    return all;
}

int64_t DeploymentHistory::total_replicas() const {
    int64_t total = 0;
    for (const Revision *revision : revisions) {
        total += revision->replicas;
    }
    return total;
}

} // namespace kube32::controllers
