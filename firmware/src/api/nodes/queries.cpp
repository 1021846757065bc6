#include "kube32/api/nodes/queries.hpp"

#include "kube32/api/nodes/kubelets.hpp"

namespace kube32::api {

Failure NodeQueries::get(std::string_view node, std::string_view path, Value &into) {
    into = answers_[node][path];
    if (answers_[node].has(path) ||
        int64_t(cluster_.loop.now_ms()) < cluster_.kubelets->silent_until[node].integer()) {
        return {};
    }
    node_ = node;
    path_ = path;
    return Failure(pending, "");
}

async::Task<void> NodeQueries::fetch() {
    constexpr uint32_t timeout_ms = 3000;
    const KubeletAnswer answer = co_await cluster_.kubelets->ask(node_, "GET", path_, timeout_ms);
    Value &noted = answers_.edit(node_).edit(path_);
    if (answer.status == 200 && answer.body.is_object()) {
        noted = answer.body;
    } else if (answer.status == 404) {
        noted = Value(false);
    } else if (answer.status == 504) {
        cluster_.kubelets->silent_until.set(node_, cluster_.loop.now_ms() + 2 * timeout_ms);
    }
}

} // namespace kube32::api
