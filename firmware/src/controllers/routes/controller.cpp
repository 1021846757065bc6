// Sends the route table to every Ready node: when it changes, when the node restarts, and every
// routes_push_ms.
//
// Keys are "table", or the kind and key of a Node, Service or Ingress.
#include "table.hpp"

#include "kube32/api/computed/facts.hpp"
#include "kube32/api/nodes/kubelets.hpp"
#include "kube32/controllers/controller.hpp"
#include "kube32/controllers/workloads.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_workloads.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/platform/steady_cluster.hpp"

#include <list>

namespace kube32::controllers {

using namespace api;

namespace {

constexpr uint32_t push_timeout_ms = 10000;
constexpr uint32_t push_retry_max_ms = 30000;
// A node that has just stopped cannot be reached either.
constexpr uint32_t failures_until_unreachable = 3;

// What changes when a Ready node's kubelet restarts or listens elsewhere; "" for other nodes.
std::string incarnation_of(const Value &node) {
    if (!is_true(node, "Ready")) {
        return {};
    }
    return cat(uid_of(node), node.at("status.nodeInfo.bootID"), node.at("status.daemonEndpoints"),
               node.at("status.addresses"), annotation(node, names::ann_ingress));
}

// A kubelet without listeners has no such path, and needs no table.
bool is_accepted(const KubeletAnswer &reply) {
    return reply.status == 404 || (reply.status == 200 && reply.body.is_object());
}

struct RouteSender {
    RouteSender(async::Loop &loop, const Value &object)
        : node(name_of(object)), incarnation(incarnation_of(object)), push(loop) {}

    const std::string node, incarnation;
    uint32_t version = 0; // of the table that was sent last
    uint32_t accepted_version = 0;
    uint32_t failures = 0;
    uint64_t ended_ms = 0;
    bool is_pushing = false;
    std::string silence; // why the node did not answer
    async::Tasks push;
};

class RouteController final : public Controller, BrokerListener {
  public:
    explicit RouteController(Cluster &in) : Controller(in) {
        for (const Kind kind :
             {Kind::Service, Kind::Ingress, Kind::IngressClass, Kind::NetworkPolicy, Kind::Pod, Kind::Node}) {
            watch(kind);
        }
        cluster.subscribe(Kind::Device, *this);
        cluster.broker_listener = this;
        add("table");
    }

    void broker_changed() override { add_after("table", limits::routes_settle_ms); }

    void changed(Kind kind, const Value &old, const Value &now) override {
        if (kind == Kind::Device) {
            if (uid_of(old) != uid_of(now)) {
                add_after("table", limits::routes_settle_ms);
            }
            return;
        }
        if (kind == Kind::Node ? incarnation_of(old) == incarnation_of(now)
                               : kind == Kind::Pod && !pod_facts_differ(old, now)) {
            return;
        }
        if (kind == Kind::Node || kind == Kind::IngressClass) {
            queue_all(Kind::Ingress);
        }
        if (kind != Kind::Pod) {
            queue(now ? now : old);
        }
        if (!now) {
            warned_.remove(uid_of(old));
        }
        add_after("table", limits::routes_settle_ms + (kind == Kind::Pod ? pod_batch_ms(cluster) : 0));
    }

    Failure reconcile(std::string_view key) override {
        const Resource *resource = find_kind(consume_until(key, '/'));
        if (resource == nullptr) {
            return rebuild();
        }
        const Value object = cluster.get(resource->id, key);
        if (resource->id == Kind::Node) {
            return serve_node(key, object);
        }
        if (object && resource->id == Kind::Service) {
            return report_node_ports(cluster, object, NodePortState(cluster, answers_));
        }
        return object && resource->id == Kind::Ingress ? report_ingress(cluster, object, warned_) : Failure();
    }

  private:
    void queue(const Value &object) { add(cat(object["kind"], "/", key_of(object))); }

    void queue_all(Kind kind) {
        for (const Value &object : cluster.list(kind)) {
            queue(object);
        }
    }

    Failure rebuild() {
        std::string text;
        K32_TRY(make_route_table(cluster, text));
        if (table_ != text) {
            K32_TRY(check_memory(text.size()));
            table_ = Value(text);
            version_++;
            queue_all(Kind::Node);
        }
        return {};
    }

    // nullptr unless the node is Ready. Cancels a push to an earlier incarnation.
    RouteSender *sender_for(std::string_view name, const Value &node) {
        const std::string incarnation = incarnation_of(node);
        for (auto at = senders_.begin(); at != senders_.end(); ++at) {
            if (at->incarnation == incarnation) {
                return &*at;
            }
            if (at->node == name) {
                senders_.erase(at);
                answers_.erase(name);
                queue_all(Kind::Service);
                break;
            }
        }
        return incarnation.empty() ? nullptr : &senders_.emplace_back(cluster.loop, node);
    }

    Failure serve_node(std::string_view name, const Value &node) {
        RouteSender *sender = sender_for(name, node);
        if (sender == nullptr || sender->is_pushing || !table_) {
            return {};
        }
        uint64_t due_ms = sender->ended_ms;
        if (sender->failures != 0) {
            due_ms += std::min(uint32_t(500) << std::min<uint32_t>(sender->failures, 6), push_retry_max_ms);
        } else if (sender->version == version_) {
            due_ms += NodePortState(cluster, answers_).taken ? limits::node_port_retry_ms
                                                             : platform::stretched(limits::routes_push_ms);
        }
        const uint64_t now_ms = cluster.loop.now_ms();
        if (due_ms <= now_ms) {
            sender->push.spawn(push(*sender, table_));
            return {};
        }
        add_after(cat("Node/", name), due_ms - now_ms);
        (void)report_reachability(node, *sender); // retried after the next push, which must not wait for it
        return {};
    }

    async::Task<void> push(RouteSender &sender, Value table) {
        sender.is_pushing = true;
        sender.version = version_;
        KubeletAnswer reply = co_await put(sender, table);
        const bool is_too_large = reply.status == 413;
        // An older table may leave open what is now closed or deleted.
        const bool stays_outdated =
            sender.accepted_version != sender.version && sender.failures + 1 >= failures_until_unreachable;
        std::string closed;
        if (is_accepted(reply)) {
            sender.accepted_version = sender.version;
        } else if ((is_too_large || stays_outdated) && !make_route_table(cluster, closed, true) &&
                   !check_memory(closed.size())) {
            const KubeletAnswer second = co_await put(sender, Value(closed));
            const Value node = cluster.get(Kind::Node, sender.node);
            if (node && is_accepted(second)) {
                sender.accepted_version = 0;
                cluster.record(node, names::event_component_routes, "Warning", "NotRouted",
                               say(text::workloads::routes_refused, uint64_t(table.str().size())));
            }
            // The same table would be too large again, but another failure may pass.
            if (is_too_large) {
                reply = second;
            }
        }
        note_reply(sender, reply);
    }

    async::Task<KubeletAnswer> put(RouteSender &sender, Value table) {
        net::Client::Request request;
        request.method = "PUT";
        request.target = "/routes";
        request.type = "application/json";
        request.body = table.str();
        KubeletStream stream;
        stream.answer_ms = push_timeout_ms;
        stream.is_background = true;
        const Failure failure = co_await cluster.kubelets->request(sender.node, request, stream);
        KubeletAnswer reply;
        if (!failure) {
            reply.status = stream.status();
            reply.body = co_await stream.read_json(4096);
        }
        sender.silence = failure.message();
        co_return reply;
    }

    void note_reply(RouteSender &sender, const KubeletAnswer &reply) {
        sender.is_pushing = false;
        sender.ended_ms = cluster.loop.now_ms();
        sender.failures = is_accepted(reply) ? 0 : sender.failures + 1;
        const Value &ports = reply.body["nodePorts"];
        if (is_accepted(reply) && (!answers_.has(sender.node) || answers_[sender.node] != ports)) {
            answers_.set(sender.node, ports);
            queue_all(Kind::Service);
            queue_all(Kind::Node);
        }
        add(cat("Node/", sender.node));
    }

    Failure report_reachability(Value node, const RouteSender &sender) {
        namespace why = text::nodes;
        const char *const type = "NetworkUnavailable";
        const bool was_unreachable = is_true(node, type);
        Value &conditions = node.edit_at("status.conditions");
        if (was_unreachable && sender.failures == 0) {
            set_condition(conditions, type, "False", why::reachable_reason, why::reachable_message);
        } else if (!was_unreachable && sender.failures >= failures_until_unreachable &&
                   !sender.silence.empty()) {
            set_condition(conditions, type, "True", why::unreachable_reason,
                          say(why::unreachable_message, sender.silence));
        } else {
            return {};
        }
        return cluster.update(node, "status");
    }

    Value table_; // a string, which pushes share
    uint32_t version_ = 0;
    Value answers_, warned_;
    std::list<RouteSender> senders_;
};

} // namespace

void add_route_controller(Cluster &cluster) {
    cluster.add<RouteController>(cluster);
}

} // namespace kube32::controllers
