// From a request to a pod's call, and from its writes to an answer.
#include "local_pods.hpp"

#include "words.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/net/head.hpp"

#include <algorithm>
#include <cstring>

namespace kube32::kubelet {

namespace {

using proxy::Fate;
using proxy::PodAnswer;

// The answer while the pod writes it. The pod learns at its next write that nobody reads any more.
class CallBody final : public proxy::Body {
  public:
    explicit CallBody(CallPtr call) : call_(std::move(call)) {}
    ~CallBody() override { call_->abandon(); }
    async::Task<int32_t> read(MutableBytes into) override {
        while (call_->piece.empty() && !call_->ended) {
            call_->news.clear();
            co_await call_->news.wait();
        }
        const size_t count = std::min(into.size(), call_->piece.size());
        std::memcpy(into.data(), call_->piece.data(), count);
        call_->piece.erase(0, count);
        co_return count == 0 && call_->is_cut_off ? -1 : int32_t(count);
    }

  private:
    const CallPtr call_;
};

// Whether a request has come through the pod before: it would wait for its own answer. So ends a chain of
// many pods, too.
bool is_loop(const proxy::PodRequest &request, const PodWorker &pod) {
    for (const auto &[name, value] : request.headers) {
        if (!net::same_name(name, names::header_chain)) {
            continue;
        }
        const std::string own = "," + pod.space() + "/" + pod.name() + ",";
        const std::string chain = "," + value + ",";
        return chain.find(own) != chain.npos ||
               std::count(value.begin(), value.end(), ',') + 1 >= int64_t(abi::chain_pods);
    }
    return false;
}

// Whether a pod of another namespace calls a driver, rules or a page. The caller's node appends it to the
// chain.
bool is_foreign(const proxy::PodRequest &request, const PodWorker &pod) {
    for (const auto &[name, value] : request.headers) {
        if (net::same_name(name, names::header_chain) &&
            before_first(after_last(value, ','), '/') != pod.space()) {
            const JsonView labels = (*pod.pod())["metadata"]["labels"];
            return labels[names::label_driver] || labels[names::label_rules] ||
                   labels[names::label_component].is(names::component_page);
        }
    }
    return false;
}

PodAnswer with(Fate fate, PodAnswer answer) {
    answer.fate = fate;
    return answer;
}

PodAnswer refused(const Call &call, const PodWorker &pod) {
    switch (call.refused) {
    case Refused::frozen:
        return with(Fate::soon, proxy::in_its_place(abi::frozen));
    case Refused::busy:
        return with(Fate::busy,
                    proxy::in_words(503, words(text::answers::busy, pod.name(),
                                               static_cast<unsigned long long>(limits::pod_request_queue))));
    case Refused::not_delivered:
        return with(Fate::missed, proxy::in_words(503, words(text::answers::not_delivered, pod.name())));
    case Refused::call_failed:
        return proxy::in_words(call.failed_status, words(text::answers::call_failed, pod.name(), call.cause));
    case Refused::no_handler:
        return with(Fate::missed, proxy::in_its_place(abi::not_here));
    default:
        return with(Fate::elsewhere, proxy::in_its_place(abi::not_here));
    }
}

// For a pod that does not run here. The API server is asked only if the pod may have left: it would call this
// node back, and a board that starts cannot afford those connections. Offline, no further pod starts.
Fate fate_of_absent(const PodWorker *pod, const Registry &registry) {
    const bool is_expected =
        pod == nullptr ? !registry.is_listed && !registry.has_resumed : !pod->is_away && !pod->is_finished();
    if (is_expected) {
        return Fate::soon;
    }
    return registry.is_listed ? Fate::elsewhere : Fate::missed;
}

} // namespace

async::Task<PodAnswer> LocalPods::call(const std::string &space, const std::string &name,
                                       const proxy::PodRequest &request) {
    const PodPtr pod = registry_.find(space, name);
    if (pod == nullptr) {
        PodAnswer none;
        none.fate = fate_of_absent(nullptr, registry_);
        co_return none;
    }
    PodAnswer answer = co_await ask(pod, request);
    if (answer.fate == Fate::elsewhere) {
        answer.fate = fate_of_absent(pod.get(), registry_);
    }
    co_return answer;
}

async::Task<PodAnswer> LocalPods::ask(PodPtr pod, const proxy::PodRequest &request) {
    if (is_foreign(request, *pod)) {
        co_return proxy::in_words(403, words(text::answers::foreign_caller, pod->name()));
    }
    if (is_loop(request, *pod)) {
        co_return proxy::in_its_place(abi::loop);
    }
    auto call = std::make_shared<Call>(loop_);
    auto body = std::make_unique<CallBody>(call); // also tells the pod when this task is dropped
    call->method = request.method;
    call->target = request.target;
    call->headers = request.headers;
    const bool has_room = memory::has_room_for(call->body_in, request.body.size());
    call->body_in.append(has_room ? std::string_view(request.body) : std::string_view());
    if (!has_room) {
        call->finish(Refused::busy);
    } else if (pod->run() == nullptr) {
        call->finish(Refused::not_running);
    } else {
        pod->run()->submit(call);
    }
    while (!call->ended && (call->status == 0 || call->piece.empty())) {
        call->news.clear();
        co_await call->news.wait();
    }
    if (call->refused != Refused::no && call->status == 0) {
        co_return refused(*call, *pod);
    }
    if (call->status < 200 || call->status > 599) {
        co_return proxy::in_words(502, words(text::answers::headers_refused, pod->name(), call->status));
    }
    PodAnswer answer;
    answer.fate = Fate::answered;
    answer.status = call->status;
    answer.headers = call->answer_headers;
    answer.length = call->ended && !call->is_cut_off ? int64_t(call->piece.size()) : -1;
    answer.body = std::move(body);
    co_return answer;
}

} // namespace kube32::kubelet
