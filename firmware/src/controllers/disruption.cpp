// Keeps the status of PodDisruptionBudgets, for users and tools. An eviction counts for itself.
#include "kube32/api/formats/budgets.hpp"
#include "kube32/controllers/controller.hpp"
#include "kube32/controllers/migration.hpp"
#include "kube32/generated/messages.hpp"

namespace kube32::controllers {

using namespace api;

namespace {

class Disruption final : public Controller {
  public:
    explicit Disruption(Cluster &in) : Controller(in) {
        for (const Kind kind :
             {Kind::PodDisruptionBudget, Kind::Pod, Kind::Deployment, Kind::DaemonSet, Kind::Job}) {
            watch(kind);
        }
    }

  private:
    void changed(Kind kind, const Value &old, const Value &now) override {
        if (kind == Kind::PodDisruptionBudget) {
            Controller::changed(kind, old, now);
        } else {
            add_all(Kind::PodDisruptionBudget, namespace_of(now ? now : old));
        }
    }

    Failure reconcile(std::string_view key) override {
        const Value budget = cluster.get(Kind::PodDisruptionBudget, key);
        if (!budget) {
            return {};
        }
        const budgets::Count count = budgets::count(cluster, budget);
        const int64_t generation = budget.at("metadata.generation").integer(1);
        Value status = budget["status"];
        status.update(make_json(
            "{observedGeneration:$,expectedPods:$,desiredHealthy:$,currentHealthy:$,disruptionsAllowed:$}",
            generation, count.expected, count.desired, count.healthy, count.allowed));
        const bool allows = count.allowed > 0;
        set_condition(status.edit("conditions"), "DisruptionAllowed", allows ? "True" : "False",
                      allows ? text::budgets::sufficient : text::budgets::insufficient, "")
            .update(make_json("{message:'',observedGeneration:$}", generation));
        return budget.is("status", status) ? Failure() : cluster.patch_status(budget, status);
    }
};

} // namespace

void install_disruption(Cluster &cluster) {
    cluster.add<Disruption>(cluster);
}

} // namespace kube32::controllers
