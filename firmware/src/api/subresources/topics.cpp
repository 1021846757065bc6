// POST .../topics/TOPIC: sends an event to the subscribed pods of a namespace. Each node gets it at most
// once, and in order. If a node is unreachable, only its own pods miss the event, and only the first event
// waits.
#include "forwarding.hpp"
#include "workload_handlers.hpp"

#include "kube32/api/device_reports.hpp"
#include "kube32/api/formats/needs.hpp"
#include "kube32/formats/event_streams.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/wasm/grants.hpp"

namespace kube32::api {

namespace {

bool may_open_channels(const Value &container) {
    const Value &requests = container.at("resources.requests");
    for (const Member &amount : requests ? requests : container.at("resources.limits")) {
        if (amount != "0" && wasm::grant_for(abi::GrantSource::resources, amount.key()) == abi::Grant::ipc) {
            return true;
        }
    }
    for (const Value &name : container.at("securityContext.capabilities.add")) {
        if (wasm::grant_for(abi::GrantSource::capabilities, name.str()) == abi::Grant::ipc) {
            return true;
        }
    }
    return false;
}

// `listener` is a result of `listener_of`.
bool subscribes_to(const Value &listener, std::string_view topic) {
    std::string_view rest = listener["topics"].str();
    while (!rest.empty()) {
        const std::string_view part = rest.substr(0, rest.find_first_of(", \t\r\n"));
        if (stripped(part) == topic) {
            return true;
        }
        rest.remove_prefix(std::min(part.size() + 1, rest.size()));
    }
    return false;
}

bool hears_all_topics(const Value &pod) {
    for (const Value &container : pod.at("spec.containers")) {
        // A built-in driver only publishes. Otherwise each reading would go to each node with a Device.
        const bool is_driver = controller_of(pod).is("kind", "Device") &&
                               container.str("image").starts_with(names::image_driver);
        if (!is_driver && may_open_channels(container)) {
            return true;
        }
    }
    return false;
}

Value listener_of(const Value &pod) {
    return make_json("{node:$,name:$,topics:$,hears_all:$}", node_of(pod), name_of(pod),
                     annotation(pod, names::ann_topics), hears_all_topics(pod));
}

// The pods that may receive an event: the one named `only`, or else those that listen to any topic. The
// latter are cached, because each reading of a Device would otherwise parse every pod.
Value listeners_in(Cluster &cluster, std::string_view ns, std::string_view only) {
    Value &cache = cluster.forwarding->listeners;
    if (only.empty() && cache.has(ns)) {
        return cache[ns];
    }
    Value found;
    for (const Value &pod : cluster.list(Kind::Pod, ns)) {
        if ((!only.empty() && name_of(pod) != only) || is_finished(pod)) {
            continue;
        }
        Value listener = listener_of(pod);
        if (!only.empty() || listener["topics"] || listener["hears_all"]) {
            found.push(std::move(listener));
        }
    }
    if (only.empty() && cluster.count(Kind::Pod, ns) != 0) {
        cache.set(ns, found);
    }
    return found;
}

Failure check_topic(std::string_view topic) {
    const size_t most_bytes = limits::pod_topic_bytes;
    const bool is_valid = !topic.empty() && topic.size() <= most_bytes && !WordList(". ..").has(topic);
    return is_valid ? Failure() : bad_request(say(text::answers::topic_invalid, most_bytes));
}

// For a while, the node gets the topics that the streams of the namespace name now.
void note_viewers(Cluster &cluster, std::string_view ns, std::string_view node) {
    std::string topics;
    for (const Kind kind : {Kind::Service, Kind::Ingress}) {
        for (const Value &object : cluster.list(kind, ns)) {
            topics += event_streams::topics_at(annotation(object, names::ann_event_stream).str(), "");
        }
    }
    const uint64_t now_ms = cluster.loop.now_ms();
    Value kept = make_json("[[$,$,$,$]]", ns, node, topics, now_ms + limits::viewer_lease_ms);
    for (const Value &row : cluster.forwarding->viewed) {
        if (row.item(3).integer() > int64_t(now_ms) && (row.item(0) != ns || row.item(1) != node)) {
            kept.push(row);
        }
    }
    cluster.forwarding->viewed = std::move(kept);
}

class Publication {
  public:
    explicit Publication(Call &call) : call_(call), only_(call.q("pod")) {}

    // `body_failure` is that of reading the payload.
    Failure start(Failure body_failure, TaskGroup &deliveries) {
        Cluster &cluster = call_.cluster;
        K32_TRY(check_topic(call_.name));
        // With ?local=,A,B, a node says that it has served its channels and the pods A and B; with * all its
        // pods.
        const std::string_view local = only_.empty() ? call_.q("local") : "", origin = call_.user.node();
        if (!origin.empty() && !call_.q("viewers").empty()) {
            note_viewers(cluster, call_.ns, origin);
            return {};
        }
        // A pod may have migrated since. On the nodes `by_pod`, the remaining subscribers get the event one
        // by one.
        Value pods, by_pod = local.empty() ? Value() : make_json("[$]", origin);
        for (const Value &listener : listeners_in(cluster, call_.ns, only_)) {
            const bool is_subscribed = subscribes_to(listener, call_.name);
            if (only_.empty() && !is_subscribed && !listener["hears_all"]) {
                continue;
            }
            const Value &node = listener["node"], &name = listener["name"];
            if (local == "*" ? node == origin : contains(local, cat(",", name, ","))) {
                push_unique(by_pod, node);
            } else {
                pods.push(make_json("[$,$,$]", node, name, is_subscribed));
            }
        }
        for (const Value &row : cluster.forwarding->viewed) {
            const bool is_served = !only_.empty() || (!local.empty() && row.item(1) == origin);
            if (!is_served && row.item(0) == call_.ns &&
                row.item(3).integer() > int64_t(cluster.loop.now_ms()) &&
                event_streams::has_topic(row.item(2).str(), call_.name)) {
                pods.push(make_json("[$,$,$]", row.item(1), names::viewers_pod, true));
            }
        }
        if (!cluster.get(Kind::Namespace, call_.ns)) {
            return not_found(resource_of(Kind::Namespace), call_.ns);
        }
        if (body_failure.code() == 413) {
            return Failure(413, say(text::answers::payload_too_large, uint64_t(limits::pod_payload_bytes)));
        }
        K32_TRY(std::move(body_failure));
        if (!only_.empty() && !cluster.get(Kind::Pod, call_.ns, only_)) {
            return not_found(resource_of(Kind::Pod), only_);
        }
        if (std::string_view device = call_.name;
            cluster.device_listener != nullptr && consume(device, names::device_topic_prefix)) {
            cluster.device_listener->heard(cat(call_.ns, "/", device), call_.body);
        }
        if (only_.empty() && cluster.event_tap != nullptr && cluster.event_tap->takes(call_)) {
            return {};
        }
        Value nodes;
        for (const Value &pod : pods) {
            const std::string_view name = pod.item(0).str();
            const bool is_single = by_pod.contains(name);
            const bool is_needed = is_single ? bool(pod.item(2)) : !nodes.contains(name);
            const Value node = is_needed ? cluster.get(Kind::Node, name) : Value();
            if (node && (!only_.empty() || !condition(node, "Ready") || is_true(node, "Ready"))) {
                nodes.push(name);
                const std::string_view to = is_single ? pod.item(1).str() : only_;
                deliveries.spawn(deliver(cluster.forwarding->traffic_of(name),
                                         cat("/events/", call_.ns, "/", net::escaped(call_.name),
                                             to.empty() ? "" : "?pod=", net::escaped(to))));
            }
        }
        return {};
    }

    // A publisher that retries only after 0 delivers an event for one pod at most once.
    Answer result() const {
        if (is_uncertain_ && !only_.empty()) {
            return timeout(say(text::answers::topic_unknown, only_));
        }
        return Answer(200, make_json("{delivered:$}", delivered_));
    }

  private:
    // The time limit includes waiting for earlier events, so all events for a dead node time out together.
    async::Task<void> deliver(std::shared_ptr<NodeTraffic> node, std::string target) {
        async::Loop &loop = call_.cluster.loop;
        if (node->skipped_until_ms <= loop.now_ms()) {
            const bool is_in_time =
                co_await async::within(loop, limits::topic_delivery_ms, send(*node, target));
            if (!is_in_time) {
                node->skipped_until_ms = loop.now_ms() + limits::topic_delivery_ms;
                is_uncertain_ = true;
            }
        }
    }

    async::Task<void> send(NodeTraffic &node, const std::string &target) {
        const async::Turn::Taken turn = co_await node.events.take();
        net::Client::Request request;
        request.method = "POST";
        request.target = target;
        request.type = names::k32s_content_type;
        request.body = call_.body;
        KubeletStream stream;
        const Failure failure = co_await call_.cluster.kubelets->request(node.name, request, stream);
        if (failure) {
            is_uncertain_ |= !failure.headers().has(names::header_not_delivered);
            co_return;
        }
        const Value reply = co_await stream.read_json(4096);
        is_uncertain_ |= !reply;
        delivered_ += uint32_t(reply["delivered"].integer());
    }

    Call &call_;
    const std::string_view only_; // the one pod that is meant
    uint32_t delivered_ = 0;
    bool is_uncertain_ = false;
};

} // namespace

async::Task<Answer> publish_event(Call &call) {
    Publication publication(call);
    TaskGroup deliveries(call.cluster.loop);
    Failure body_failure = co_await call.read_body(size_t(limits::pod_payload_bytes));
    K32_CO_TRY(publication.start(std::move(body_failure), deliveries));
    co_await deliveries.all();
    co_return publication.result();
}

} // namespace kube32::api
