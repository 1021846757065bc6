// pods/log: checks the parameters as Kubernetes does and streams the log from the pod's kubelet. A followed
// log counts as a watch, and continues on the new node when the pod migrates.
#include "forwarding.hpp"
#include "workload_handlers.hpp"

#include "kube32/formats/times.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_workloads.hpp"

namespace kube32::api {

namespace {

constexpr uint32_t log_retry_ms = 250;

Failure bad_log_parameter(const Call &call, const char *name, Arg rule) {
    return bad_request(say(text::answers::log_parameter, call.q(name), name, rule));
}

// `query` receives the parameters for the kubelet.
Failure read_log_query(const Call &call, Value &query) {
    for (const char *name : {"follow", "timestamps", "previous"}) {
        const std::string_view value = call.q(name);
        if (value.empty() || WordList("true 1 True TRUE t T").has(value)) {
            query.set_or_erase(name, call.query.has(name));
        } else if (!WordList("false 0 False FALSE f F").has(value)) {
            return bad_log_parameter(call, name, "true or false");
        }
    }
    int least = 0;
    for (const char *name : {"tailLines", "sinceSeconds", "limitBytes"}) {
        const std::string_view value = call.q(name);
        if (!value.empty() &&
            (!is_digits(value) || query.set(name, parse_integer(value).value_or(-1)).integer() < least)) {
            return bad_log_parameter(call, name, cat("a whole number of at least ", least));
        }
        least = 1;
    }
    query.update(make_json("{sinceTime:?,containerID:?}", call.q("sinceTime"), call.q("containerID")));
    if (query["sinceTime"] && !unix_seconds(query.str("sinceTime"))) {
        return bad_log_parameter(call, "sinceTime", "a time such as 2026-01-31T12:00:00Z");
    }
    return query["sinceTime"] && query["sinceSeconds"] ? bad_request(text::answers::log_since_both)
                                                       : Failure();
}

Failure choose_container(const Value &pod, std::string &name) {
    if (!name.empty()) {
        return all_containers(pod).find("name", name)
                   ? Failure()
                   : bad_request(say(text::answers::log_container, name, name_of(pod)));
    }
    Value all;
    for (const Value &container : pod.at("spec.containers")) {
        all.push(container["name"]);
    }
    name = join(all, " ");
    return all.size() == 1 ? Failure() : bad_request(say(text::answers::log_choose, name_of(pod), name));
}

Failure check_has_log(const Value &pod, std::string_view container, bool is_previous) {
    const Value &regular = pod.at("status.containerStatuses").find("name", container);
    const Value &status = regular ? regular : pod.at("status.initContainerStatuses").find("name", container);
    const Value &state = status["state"], &phase = pod.at("status.phase");
    const bool ran_before(status.at("lastState.terminated"));
    if (is_previous && !ran_before) {
        return bad_request(say(text::answers::log_previous, container, name_of(pod)));
    }
    if (node_of(pod).empty()) {
        return bad_request(say(text::answers::log_unassigned, name_of(pod)));
    }
    if (ran_before || state.has("running") || state.has("terminated") ||
        (!status && phase && phase != "Pending")) {
        return {};
    }
    const Value &reason = state.at("waiting.reason");
    return bad_request(say(text::answers::log_waiting, container, name_of(pod),
                           !reason                                  ? text::reasons::container_creating.text
                           : reason == text::reasons::image_backoff ? text::answers::log_pull_backoff.text
                           : reason == text::reasons::image_pull    ? text::answers::log_pull_failed.text
                                                                    : reason.str()));
}

// A migration is one write that gives the pod another uid, so a pod that was deleted and created again is not
// followed.
class LogReader final : public Component {
  public:
    explicit LogReader(Call &call) : call_(call), container_(call.q("container")) {
        call.cluster.subscribe(Kind::Pod, *this);
    }
    ~LogReader() override { call_.cluster.unsubscribe(*this); }

    void changed(Kind, const Value &old, const Value &now) override {
        is_deleted |= !now && name_of(old) == call_.name && namespace_of(old) == call_.ns;
    }

    Failure check_request() {
        Value pod;
        K32_TRY(call_.verb == "get" ? call_.existing(pod) : method_not_allowed());
        K32_TRY(read_log_query(call_, query_));
        K32_TRY(choose_container(pod, container_));
        stream.caller = Caller::user;
        stream.is_endless = query_.has("follow");
        return stream.is_endless ? watch_slot_.take(call_) : Failure();
    }

    async::Task<Failure> open() {
        K32_CO_TRY(locate());
        if (!stream.is_endless) {
            K32_CO_TRY(co_await call_.cluster.forwarding->take_slot(node, connection_));
        }
        net::Client::Request request;
        request.target = target_;
        Failure failure = co_await call_.cluster.kubelets->request(node, request, stream);
        if (!failure && stream.status() != 200) {
            const uint32_t status = stream.status();
            const Value body = co_await stream.read_json(4096);
            failure = Failure(status >= 400 ? status : 502,
                              body.has("message") ? cat(body["message"])
                                                  : say(text::workloads::kubelet_status, status));
        }
        co_return failure;
    }

    // Whether the log that has ended after `bytes` continues on another node.
    bool follow_move(uint64_t bytes) {
        const bool is_limited = query_.has("limitBytes");
        const int64_t left = is_limited ? query_["limitBytes"].integer() - int64_t(bytes) : 0;
        if (!stream.is_endless || query_["previous"] || query_["containerID"] || is_deleted ||
            (is_limited && left <= 0)) {
            return false;
        }
        query_ = make_json("{follow:$,sinceRestore:$,timestamps:?,limitBytes:?}", true, true,
                           query_["timestamps"], left);
        return !call_.cluster.get(Kind::Pod, call_.ns, call_.name).is("spec.nodeName", node);
    }

    KubeletStream stream;
    std::string node;
    bool is_deleted = false;

  private:
    Failure locate() {
        Value pod;
        stream.close();
        K32_TRY(call_.existing(pod));
        node = node_of(pod);
        K32_TRY(check_has_log(pod, container_, query_.has("previous")));
        target_ = cat("/containerLogs/", call_.ns, "/", call_.name, "/", container_);
        for (const Member &parameter : query_) {
            target_ +=
                cat(contains(target_, "?") ? "&" : "?", parameter.key(), "=", net::escaped(parameter.str()));
        }
        // They hold their connections indefinitely, so they may not take them all.
        const size_t limit = limits::cluster_kubelet_connections / 2;
        if (stream.is_endless && node != call_.cluster.own_node &&
            !connection_.take(call_.cluster.forwarding->followed_logs, limit)) {
            return too_many_requests(say(text::workloads::logs_busy, limit));
        }
        return {};
    }

    Call &call_;
    std::string container_, target_;
    Value query_;
    StreamSlot watch_slot_;
    CountedUse connection_;
};

} // namespace

async::Task<Answer> pod_log(Call &call) {
    net::Exchange &exchange = *call.exchange;
    async::Loop &loop = call.cluster.loop;
    LogReader log(call);
    K32_CO_TRY(log.check_request());
    K32_CO_TRY(co_await log.open());
    exchange.begin(200);
    exchange.header("Content-Type", "text/plain; charset=utf-8");
    exchange.body_in_pieces();
    co_await exchange.flush();
    Failure failure;
    while (!failure) {
        uint64_t bytes = 0;
        const bool is_whole = co_await copy_body(log.stream, exchange, bytes);
        if (!log.follow_move(bytes)) {
            if (!is_whole) {
                co_return Answer();
            }
            break;
        }
        const uint64_t end_ms = loop.now_ms() + 2 * limits::move_timeout_ms;
        do {
            co_await loop.sleep(failure ? log_retry_ms : 0);
            failure = co_await log.open();
        } while (failure && !log.is_deleted && loop.now_ms() < end_ms);
    }
    if (failure && !log.is_deleted) {
        const std::string note = cat(say(text::answers::log_moved, call.name, log.node), "\n");
        co_await exchange.write(as_bytes(note));
    }
    co_await exchange.end();
    co_return Answer();
}

} // namespace kube32::api
