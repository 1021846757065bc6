// Follows the Secret, and connects Devices and pods to the link. As in mqtt/bridge.py.
#include "kube32/mqtt/bridge.hpp"

#include "devices.hpp"
#include "pods.hpp"

#include "kube32/api/call.hpp"
#include "kube32/async/wait_for.hpp"
#include "kube32/generated/api_mqtt.hpp"
#include "kube32/generated/messages_mqtt.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/platform/virtual_time.hpp"

namespace kube32::mqtt {

namespace {

using api::Kind;

class Bridge final : public api::Component, public api::EventTap, Listener {
  public:
    explicit Bridge(api::Cluster &cluster)
        : cluster_(cluster), link_(cluster.loop, *this), devices_(cluster, link_, courier_),
          pods_(cluster, link_, courier_), courier_(cluster, link_), changed_(cluster.loop),
          session_(cluster.loop) {
        for (const Kind kind : {Kind::Secret, Kind::Device, Kind::Pod, Kind::Node, Kind::Namespace}) {
            cluster.subscribe(kind, *this);
        }
        cluster.tasks.spawn(run());
    }

    void changed(Kind kind, const Value &old, const Value &now) override {
        const Value &object = now ? now : old;
        if (kind == Kind::Secret ? api::name_of(object) == contract::secret_name
                                 : is_active_ && matters(kind, old, now)) {
            changed_.set();
        }
    }

    bool takes(const api::Call &call) override {
        std::string_view topic = call.name;
        if (is_active_ && consume(topic, names::device_topic_prefix)) {
            devices_.report(cat(call.ns, "/", topic), call.body);
            return false;
        }
        return is_active_ && consume(topic, contract::pod_prefix) && !call.user.node().empty() &&
               pods_.publish(call.ns, call.user.node(), call.q("publisher"), topic, call.body);
    }

    Value status() const {
        Value found = make_json("{apiVersion:'kube32.io/v1',kind:'MqttStatus',configured:$}", revision_ != 0);
        if (revision_ != 0) {
            found.update(link_.status());
            found.update(make_json("{revision:$,devices:$}", decimal(int64_t(revision_)), devices_.size()));
        }
        return found;
    }

  private:
    static bool matters(Kind kind, const Value &old, const Value &now) {
        if (kind == Kind::Node) {
            return api::is_true(old, "Ready") != api::is_true(now, "Ready");
        }
        return kind != Kind::Pod || Pods::subscribes(old) || Pods::subscribes(now) ||
               api::name_of(now ? now : old).ends_with("-driver");
    }

    async::Task<void> run() {
        while (true) {
            changed_.clear();
            const Value secret =
                cluster_.get(Kind::Secret, contract::secret_namespace, contract::secret_name);
            if (api::version_of(secret) != revision_) {
                co_await configure(secret);
            }
            if (!is_active_) {
                co_await changed_.wait();
                continue;
            }
            co_await cluster_.ready();
            sync();
            if constexpr (platform::has_virtual_time) {
                if (!follows_devices()) {
                    co_await changed_.wait();
                }
            }
            for (uint32_t ms = 0; ms < contract::resync_ms && !changed_.is_set(); ms += contract::sync_ms) {
                devices_.poll();
                if (link_.is_connected() && cluster_.loop.now_ms() >= echo_due_ms_) {
                    echo_due_ms_ = UINT64_MAX;
                    link_.warn("NotPublished", say(text::mqtt::no_echo, status_topic()));
                }
                co_await async::wait_for(cluster_.loop, changed_, contract::sync_ms);
            }
        }
    }

    // A test can leave out the Devices: see PODS_ONLY_ANNOTATION in system/virtual_time/__init__.py.
    [[gnu::always_inline]] bool follows_devices() const {
        return platform::virtual_time() == nullptr ||
               !api::annotation(cluster_.get(Kind::Namespace, contract::secret_namespace),
                                "test.kube32.io/mqtt-pods-only");
    }

    std::string status_topic() const { return cat(link_.settings.base, "status"); }

    // Retained messages stay, unless the bridge is removed or will use other topics.
    async::Task<void> configure(const Value &secret) {
        Settings next;
        const std::string fault = next.read(secret["data"]);
        const Settings &now = link_.settings;
        const bool withdraws =
            !secret ||
            (fault.empty() && (next.base != now.base || next.discovery_prefix != now.discovery_prefix));
        is_active_ = false;
        courier_.cancel();
        devices_.clear(withdraws);
        pods_.clear();
        if (link_.is_connected()) {
            link_.publish(status_topic(), withdraws ? "" : contract::offline, true);
        }
        co_await link_.finish();
        session_.close();
        link_.reset();
        link_.settings = std::move(next);
        revision_ = api::version_of(secret);
        is_active_ = fault.empty();
        // `kube32-cli test` creates an empty Secret, so that programs can publish without a broker.
        announce(secret && secret["data"].size() == 0);
        if (is_active_) {
            session_.spawn(link_.run(client_id()));
        } else if (secret) {
            link_.fail("InvalidSettings", fault);
        }
    }

    // The same after a restart, so that the broker ends the old session. Every broker must accept up to 23
    // letters and digits (3.1.3.1).
    std::string client_id() const {
        std::string id = cat(contract::root, api::uid_of(cluster_.get(Kind::Namespace, "kube-system")));
        std::erase(id, '-');
        return id.substr(0, 23);
    }

    void sync() {
        if (follows_devices()) {
            devices_.sync();
        }
        Value filters = devices_.filters(), replay;
        pods_.sync(filters, replay);
        link_.subscribe(filters, replay);
    }

    // The route table tells the nodes, which refuse a pod's message rather than lose it.
    void announce(bool has_broker) {
        cluster_.has_broker = has_broker;
        if (cluster_.broker_listener != nullptr) {
            cluster_.broker_listener->broker_changed();
        }
    }

    void disconnected() override {
        if (cluster_.has_broker) {
            announce(false);
        }
    }

    void connected() override {
        is_online_ = false;
        echo_due_ms_ = UINT64_MAX;
        if (is_active_) {
            announce(true);
            pods_.clear();
            devices_.repeat();
            sync();
        }
    }

    void received(std::string_view topic, std::string_view payload, bool is_retained) override {
        if (is_active_) {
            if (!is_retained) {
                check_status(topic, payload == contract::online);
            }
            devices_.received(topic, payload, is_retained);
            pods_.received(topic, payload, is_retained);
        }
    }

    // Publishes everything again when Home Assistant starts, or somebody overwrites the cluster's status.
    void check_status(std::string_view topic, bool is_online) {
        const bool is_own = topic == status_topic();
        if (is_own && is_online) {
            echo_due_ms_ = UINT64_MAX;
        } else if (is_own || (is_online && (topic == contract::birth_topic ||
                                            topic == cat(link_.settings.discovery_prefix, "/status")))) {
            is_online_ = false;
            devices_.repeat();
        }
    }

    // The cluster goes online last, so that no Device's availability from before counts.
    void writable() override {
        if (!devices_.publish_next() && !is_online_) {
            is_online_ = link_.publish(status_topic(), contract::online, true);
            echo_due_ms_ = cluster_.loop.now_ms() + contract::connect_ms;
        }
    }

    api::Cluster &cluster_;
    Link link_;
    Devices devices_;
    Pods pods_;
    Courier courier_; // its tasks use the members above
    async::Signal changed_;
    uint64_t revision_ = 0;             // of the Secret
    uint64_t echo_due_ms_ = UINT64_MAX; // of the status that was published
    bool is_active_ = false, is_online_ = false;
    async::Tasks session_;
};

api::Answer serve_status(api::Call &call) {
    return {200, static_cast<const Bridge *>(call.cluster.event_tap)->status()};
}

} // namespace

void install_bridge(api::Cluster &cluster) {
    cluster.event_tap = &cluster.add<Bridge>(cluster);
    cluster.serve("mqtt", serve_status);
}

} // namespace kube32::mqtt
