// Deletes Events event_ttl_ms after their last change, on the monotonic clock.
#include "kube32/controllers/controller.hpp"
#include "kube32/controllers/workloads.hpp"
#include "kube32/generated/limits.hpp"

namespace kube32::controllers {

using namespace api;

namespace {

// Events that change within this time share one deadline, so no memory is needed for each.
constexpr uint64_t expiry_step_ms = limits::event_ttl_ms / 60;

class EventExpiry final : public Controller {
  public:
    explicit EventExpiry(Cluster &in) : Controller(in) { watch(Kind::Event); }

    void changed(Kind, const Value &, const Value &now) override {
        if (!now) {
            return;
        }
        const uint64_t due_ms = cluster.loop.now_ms() + limits::event_ttl_ms;
        if (deadlines_.empty() || deadlines_.back().at_ms < due_ms) {
            deadlines_.push_back({due_ms + expiry_step_ms, 0});
            add("events");
        }
        deadlines_.back().revision = std::max(deadlines_.back().revision, version_of(now));
    }

    Failure reconcile(std::string_view key) override {
        const uint64_t now_ms = cluster.loop.now_ms();
        for (; !deadlines_.empty(); deadlines_.erase(deadlines_.begin())) {
            if (deadlines_[0].at_ms > now_ms) {
                add_after(key, deadlines_[0].at_ms - now_ms);
                break;
            }
            for (const Value &event : cluster.list(Kind::Event)) {
                if (version_of(event) <= deadlines_[0].revision && !is_deleting(event)) {
                    K32_TRY(cluster.remove(event));
                    add(key);
                    return {};
                }
            }
        }
        return {};
    }

  private:
    struct Deadline {
        uint64_t at_ms;
        uint64_t revision; // Events up to this one expire
    };
    std::vector<Deadline> deadlines_;
};

} // namespace

void add_event_expiry(Cluster &cluster) {
    cluster.add<EventExpiry>(cluster);
}

} // namespace kube32::controllers
