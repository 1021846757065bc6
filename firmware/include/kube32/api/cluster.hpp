// Everything that outlives a request. Handlers and controllers read, write and subscribe through it.
//
// It all runs on one loop. A write is a plain function: nothing happens between its checks and its commit.
#pragma once

#include "kube32/api/objects.hpp"
#include "kube32/api/resources.hpp"
#include "kube32/api/status.hpp"
#include "kube32/async/tasks.hpp"
#include "kube32/base/string_arg.hpp"
#include "kube32/storage/entry.hpp"

#include <memory>
#include <vector>

namespace kube32 {
class Journal;
class Store;
class WatchHub;
namespace controllers {
class Manager;
class Placer;
class StateHandover;
} // namespace controllers
} // namespace kube32

namespace kube32::api {

struct Answer;
struct Call;
class Credentials;
class DeviceListener;
class Evictor;
class Forwarding;
class Kubelets;
class ModuleStore;
class NodeLiveness;
class SnapshotPool;
class Views;
namespace egress {
struct Gateway;
}

// The object in an entry, which it shares; null for nullptr.
Value value_of(const EntryPtr &entry);

// The objects that were stored when they were listed, by key. A loop gets one temporary Value at a time, so
// keep a copy of it, never its address.
class Objects {
  public:
    explicit Objects(std::vector<EntryPtr> entries);
    Objects(Objects &&) noexcept;
    ~Objects();
    struct Iterator {
        const EntryPtr *at;
        Value operator*() const { return value_of(*at); }
        void operator++() { ++at; }
        bool operator!=(const Iterator &other) const { return at != other.at; }
    };
    Iterator begin() const { return {entries_.data()}; }
    Iterator end() const { return {entries_.data() + entries_.size()}; }
    size_t size() const { return entries_.size(); }

  private:
    std::vector<EntryPtr> entries_;
};

// The limits that depend on the board's PSRAM.
struct Capacity {
    // 0: the smallest board that can be a control plane.
    explicit Capacity(size_t psram_bytes = 0);
    size_t nodes;
    size_t pods;
    size_t objects; // without Events, Leases and computed kinds
    size_t events;
    size_t volatile_bytes; // Events and Leases
    size_t request_bytes;  // request bodies in memory at one time
    size_t snapshot_pool_bytes;
};

struct DeleteOptions {
    int64_t grace_s = -1;              // negative: the object's own grace period
    std::string_view propagation = {}; // Background, Foreground or Orphan; "": as its finalizers say
    std::string_view uid = {};         // preconditions
    std::string_view resource_version = {};
};

// Something that lives as long as the cluster (Cluster::add) or hears of changes (Cluster::subscribe).
class Component {
  public:
    virtual ~Component() = default;
    // Called once a change is committed. `old` is null for a new object, `now` for a deleted one. It must
    // not write through the cluster: add a key to a queue instead.
    virtual void changed(Kind kind, const Value &old, const Value &now);
};

// Sees each valid event that is published on a topic, before pods do.
class EventTap {
  public:
    // True if the event has left the cluster, so that pods must not get it.
    virtual bool takes(const Call &call) = 0;

  protected:
    ~EventTap() = default;
};

// Hears when Cluster::has_broker has changed.
class BrokerListener {
  public:
    virtual void broker_changed() = 0;

  protected:
    ~BrokerListener() = default;
};

// Runs after the body has been read and the flash is ready for a write.
using Handler = Answer (*)(Call &call);
// Reads the body and awaits Cluster::ready() itself, and may stream its answer through `call.exchange`.
using StreamHandler = async::Task<Answer> (*)(Call &call);

class Cluster {
  public:
    // `journal` is the store's, or nullptr. The cluster flushes its delayed writes on time.
    Cluster(async::Loop &its_loop, Store &its_store, Journal *its_journal,
            Capacity its_capacity = Capacity());
    ~Cluster();
    Cluster(const Cluster &) = delete;
    Cluster &operator=(const Cluster &) = delete;

    async::Loop &loop;
    Store &store;
    Journal *const journal;
    const Capacity capacity;
    // Background work. It is cancelled before the components are destroyed.
    async::Tasks tasks;

    // Set by whoever installs the part.
    bool has_broker = false; // whether pods can publish to MQTT now
    BrokerListener *broker_listener = nullptr;
    Credentials *credentials = nullptr;
    DeviceListener *device_listener = nullptr;
    EventTap *event_tap = nullptr;
    Evictor *evictor = nullptr;
    Forwarding *forwarding = nullptr;
    Kubelets *kubelets = nullptr;
    ModuleStore *modules = nullptr;
    NodeLiveness *liveness = nullptr;
    SnapshotPool *pool = nullptr;
    Views *views = nullptr;
    egress::Gateway *gateway = nullptr;
    controllers::Manager *manager = nullptr;
    controllers::Placer *placer = nullptr;
    controllers::StateHandover *handover = nullptr;
    std::string own_node; // the name of the control plane's node
    std::string ca_pem;
    std::string plain; // HOST:PORT of the listener without TLS; "" if there is none
    // Sets `call.user` from the credentials of `call.exchange`; leaves it empty for an anonymous request.
    Failure (*authenticate)(Call &call) = nullptr;
    // Called before a computed kind is read.
    void (*refresh_computed)(Cluster &cluster) = nullptr;

    // --- reading: null if there is no such object ---

    Value get(Kind kind, std::string_view ns, std::string_view name) const;
    // By key_of(): the name of a cluster-scoped object, or "namespace/name".
    Value get(Kind kind, StringArg key) const;
    Objects list(Kind kind, StringArg ns = {}) const;
    size_t count(Kind kind, std::string_view ns = {}) const;

    // --- writing as a controller, with admission. `stored` receives the result and may be `&object` ---

    // Waits until a write needs no flash erase, and until there is memory for one.
    async::Task<void> ready();
    // Sets kind and apiVersion.
    Failure create(Kind kind, Value object, Value *stored = nullptr);
    // In the following, `object` identifies its target by kind, namespace, name and uid (409 if it differs).
    // Replaces the object, or its "status". 409 if the resourceVersion is set and stale.
    Failure update(const Value &object, const char *subresource = "", Value *stored = nullptr);
    // Applies a JSON merge patch to the version that is stored now.
    Failure patch(const Value &object, const Value &changes, const char *subresource = "",
                  Value *stored = nullptr);
    Failure patch_strategic(const Value &object, const Value &changes, const char *subresource = "",
                            Value *stored = nullptr);
    // patch(object, {"status": status}, "status")
    Failure patch_status(const Value &object, const Value &status, Value *stored = nullptr);
    Failure remove(const Value &object, const DeleteOptions &options = DeleteOptions());

    // Records an Event about an object, or counts it if it repeats. Failures are ignored.
    void record(const Value &object, std::string_view component, std::string_view type,
                std::string_view reason, Arg message);
    // event(pod, names::event_component_scheduler, events::scheduled, ns, name, node)
    template <class Words, class... Args>
    [[gnu::always_inline]] void event(const Value &object, std::string_view component, const Words &words,
                                      const Args &...args) {
        record(object, component, words.type, words.reason, say(words.message, args...));
    }

    // --- installing ---

    // Creates a component. They are destroyed with the cluster, in reverse order.
    template <class T, class... Args> T &add(Args &&...args) {
        return static_cast<T &>(own(std::unique_ptr<Component>(new T(std::forward<Args>(args)...))));
    }
    void subscribe(Kind kind, Component &component);
    // Only needed by what does not live as long as the cluster.
    void unsubscribe(Component &component);
    // `route` is a literal: "pods/log", a virtual resource ("join"), a kind that is not stored
    // ("PodMetrics") or a path outside the resource API ("/cacerts"). The request has been authorized.
    void serve(const char *route, Handler handler);
    void serve(const char *route, StreamHandler handler);

    // For the API server.
    struct State;
    State &state() const { return *state_; }

  private:
    Component &own(std::unique_ptr<Component> component);
    std::unique_ptr<State> state_;
};

} // namespace kube32::api
