// Scaling, RollingUpdate and Recreate.
#include "deployment_rollout.hpp"

#include "kube32/api/formats/shares.hpp"

namespace kube32::controllers {

namespace {

// Rounds halves to even, as the simulator does.
int64_t rounded_quotient(int64_t dividend, int64_t divisor) {
    const int64_t quotient = dividend / divisor;
    return quotient + (2 * (dividend - quotient * divisor) + (quotient & 1) > divisor);
}

} // namespace

Rollout::Rollout(const Value &deployment, DeploymentHistory &history)
    : is_paused(deployment.at("spec.paused")), replicas(deployment.at("spec.replicas").integer(1)),
      most(replicas), least(replicas), is_rolling_(!deployment.is("spec.strategy.type", "Recreate")),
      history_(history), current_(*history.current), old_(history.revisions) {
    std::erase(old_, &current_);
    sort_revisions(old_, [](const Revision &a, const Revision &b) { return a.is_older_than(b); });
    if (is_rolling_ && replicas != 0) {
        const Value &pace = deployment.at("spec.strategy.rollingUpdate");
        const int64_t surge = resolve_share(pace["maxSurge"], replicas, true);
        const int64_t unavailable = resolve_share(pace["maxUnavailable"], replicas, false);
        most = std::min<int64_t>(replicas + surge, INT32_MAX);
        least -= surge == 0 && unavailable == 0 ? 1 : std::min(unavailable, replicas);
    }
}

// Also records the Deployment's replicas, to recognize a later scaling.
void Rollout::resize(Revision &revision, int64_t size) {
    revision.replicas = std::max<int64_t>(size, 0);
    revision.row.set_or_erase("desiredReplicas", replicas);
    revision.row.set_or_erase("maxReplicas", most);
}

bool Rollout::stop_old() {
    bool had_replicas = false;
    for (Revision *revision : old_) {
        had_replicas |= std::exchange(revision->replicas, 0) != 0;
    }
    return had_replicas;
}

void Rollout::step(bool has_old_pods, bool must_stop_first) {
    history_.renumber();
    Revisions active;
    bool was_scaled = false;
    for (Revision *revision : history_.revisions) {
        if (!revision->row["template"]) { // it cannot get new pods
            revision->replicas = std::min(revision->replicas, int64_t(revision->pods.size()));
        }
        if (revision->replicas != 0) {
            active.push_back(revision);
            was_scaled |= revision->row["desiredReplicas"].integer() != replicas;
        }
    }
    if (is_paused || was_scaled) {
        scale(std::move(active));
    } else if (is_rolling_ && !must_stop_first) {
        history_.begin();
        if (!grow()) {
            shrink();
        }
    } else if (!stop_old() && !has_old_pods) {
        history_.begin();
        resize(current_, replicas);
    }
    history_.trim();
}

void Rollout::scale(Revisions active) {
    if (active.size() <= 1) {
        if (!history_.revisions.empty()) {
            resize(!active.empty() ? *active[0] : history_.has_current ? current_ : *old_.back(), replicas);
        }
    } else if (history_.has_current && current_.replicas == replicas && current_.serving == replicas) {
        stop_old();
        resize(current_, replicas);
    } else if (is_rolling_) {
        scale_in_proportion(active);
    } else {
        for (Revision *revision : active) {
            resize(*revision, revision->replicas);
        }
    }
}

// Pods are added to the largest and newest revision first, and taken from the largest and oldest.
void Rollout::scale_in_proportion(Revisions &active) {
    int64_t left = most - history_.total_replicas();
    const bool grows = left > 0;
    sort_revisions(active, [](const Revision &a, const Revision &b) { return a.is_older_than(b); });
    if (grows) {
        std::reverse(active.begin(), active.end());
    }
    sort_revisions(active, [](const Revision &a, const Revision &b) { return a.replicas > b.replicas; });
    for (Revision *revision : active) {
        const int64_t base = std::min<int64_t>(revision->row["maxReplicas"].integer(most), INT32_MAX);
        const int64_t fraction =
            (base > 0 ? rounded_quotient(revision->replicas * most, base) : 0) - revision->replicas;
        const int64_t share = left == 0 ? 0 : grows ? std::min(fraction, left) : std::max(fraction, left);
        resize(*revision, revision->replicas + share);
        left -= share;
    }
    resize(*active[0], active[0]->replicas + left);
}

bool Rollout::grow() {
    const int64_t spare = std::max<int64_t>(most - history_.total_replicas(), 0);
    const int64_t size = std::min(current_.replicas + spare, replicas);
    if (size == current_.replicas) {
        return false;
    }
    resize(current_, size);
    return true;
}

// Old pods that are not available go first, then as many others as may be missing.
void Rollout::shrink() {
    int64_t may_go = history_.total_replicas() - least - (current_.replicas - current_.available());
    if (may_go <= 0) {
        return;
    }
    int64_t spare = current_.available() - least;
    for (Revision *revision : old_) {
        spare += revision->available();
        const int64_t broken = std::min(revision->replicas - revision->available(), may_go);
        if (broken != 0) {
            resize(*revision, revision->replicas - broken);
            may_go -= broken;
        }
    }
    for (Revision *revision : old_) {
        const int64_t fewer = std::min(revision->replicas, spare);
        if (fewer > 0) {
            resize(*revision, revision->replicas - fewer);
            spare -= fewer;
        }
    }
}

} // namespace kube32::controllers
