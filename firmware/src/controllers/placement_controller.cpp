#include "kube32/controllers/placement_controller.hpp"

namespace kube32::controllers {

using namespace api;

PlacementController::~PlacementController() = default;

Failure PlacementController::reconcile(std::string_view key) {
    if (inquiring_.has(key)) {
        return {};
    }
    // Each inquiry takes a socket and a TLS session.
    constexpr size_t most_inquiries = 2;
    NodeQueries queries(cluster);
    Failure failure = sync(key, queries);
    if (failure.code() != NodeQueries::pending) {
        return failure;
    }
    if (inquiring_.size() >= most_inquiries) {
        return poll(key, 100);
    }
    inquiring_.set(key, true);
    cluster.tasks.spawn(inquire(std::string(key), std::move(queries)));
    return {};
}

async::Task<void> PlacementController::inquire(std::string key, NodeQueries queries) {
    Failure failure;
    do {
        co_await cluster.loop.turn_of_others(); // not on the stack of the pass
        co_await queries.fetch();
        co_await cluster.ready();
        failure = sync(key, queries);
    } while (failure.code() == NodeQueries::pending);
    inquiring_.erase(key);
    if (failure) {
        add_after(key, 2000);
    }
}

int64_t PlacementController::now_ms() const {
    return int64_t(cluster.loop.now_ms());
}

bool PlacementController::waits_until(std::string_view key, int64_t due_ms) {
    const int64_t left_ms = due_ms - now_ms();
    if (left_ms > 0) {
        add_after(key, uint64_t(left_ms));
    }
    return left_ms > 0;
}

Failure PlacementController::poll(std::string_view key, uint32_t after_ms) {
    add_after(key, after_ms);
    return {};
}

Failure PlacementController::write_condition(const Value &pod, Arg type, Arg status, Arg reason,
                                             Arg message) {
    Value conditions = pod.at("status.conditions");
    return cluster.patch_strategic(
        pod, make_json("{status:{conditions:[$]}}", set_condition(conditions, type, status, reason, message)),
        "status");
}

void PlacementController::add_keys(const Value &keys) {
    for (const Member &each : keys) {
        add(each.key());
    }
}

void PlacementController::add_pods_of(const Value &node) {
    for (const Value &pod : cluster.list(Kind::Pod)) {
        if (pod.is("spec.nodeName", name_of(node))) {
            add(key_of(pod));
        }
    }
}

} // namespace kube32::controllers
