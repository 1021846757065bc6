// Reads, subscriptions and the writes of controllers.
#include "capacity.hpp"
#include "cluster_state.hpp"
#include "rbac/authorizer.hpp"

#include "kube32/api/admission/metadata.hpp"
#include "kube32/api/formats/devices.hpp"
#include "kube32/api/schema/bodies.hpp"
#include "kube32/api/verbs/patch.hpp"
#include "kube32/api/verbs/writes.hpp"
#include "kube32/async/wait_for.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/platform/steady_cluster.hpp"

namespace kube32::api {

namespace {

constexpr uint32_t flush_poll_ms = 200;
constexpr uint32_t idle_poll_ms = 1000; // files are written without a change of the store
constexpr uint32_t memory_poll_ms = 100;
constexpr size_t controller_pass_bytes = 8192;

// A controller's write is due within a second of its change. A heartbeat waits for minutes, so the slow poll
// finds it.
async::Task<void> flush_delayed_writes(Cluster &cluster, async::Signal &has_changed) {
    async::Loop &loop = cluster.loop;
    uint64_t busy_until_ms = 0;
    while (true) {
        if (busy_until_ms == 0) {
            co_await async::wait_for(loop, has_changed, loop.until_beat(platform::stretched(idle_poll_ms)));
        }
        if (has_changed.is_set()) {
            has_changed.clear();
            busy_until_ms = loop.now_ms() + limits::journal_controller_flush_ms;
        }
        if (busy_until_ms != 0) {
            co_await loop.sleep(flush_poll_ms);
        }
        co_await flash_ready(cluster);
        if (loop.now_ms() >= busy_until_ms || cluster.journal->pending_keys() == 0) {
            busy_until_ms = 0;
        }
        // The journal remembers a failure: it refuses further writes, and /readyz reports it.
        (void)cluster.journal->flush_due();
    }
}

// A controller's call for the stored version of an object.
struct ObjectCall : Call {
    ObjectCall(Cluster &in, const Value &object, const char *its_verb, const char *its_subresource)
        : Call(in, Kind::Pod, its_verb, namespace_of(object), name_of(object)), uid(uid_of(object)) {
        resource = find_kind(object.str("kind"));
        subresource = its_subresource;
    }
    Failure load() {
        if (resource == nullptr) {
            return no_such_path();
        }
        K32_TRY(existing(current));
        K32_TRY(metadata::check_preconditions(*resource, current, uid, ""));
        return verb == "delete" ? Failure() : check_working_memory("", current);
    }
    Failure replace_with(Value object, Value *stored) {
        K32_TRY(check_fields(resource->kind, object, "Ignore", warnings));
        K32_TRY(writes::replace(*this, current, object));
        if (stored != nullptr) {
            *stored = std::move(object);
        }
        return {};
    }
    const std::string_view uid;
    Value current;
};

} // namespace

async::Task<void> flash_ready(Cluster &cluster) {
    while (cluster.journal != nullptr) {
        const Result<bool> has_worked = cluster.journal->work_ahead();
        if (!has_worked || !*has_worked) {
            break; // the write itself reports a failed journal
        }
        co_await cluster.loop.turn_of_others();
    }
}

std::string prefix_of(const Resource &resource, std::string_view ns) {
    return ns.empty() ? cat(resource.prefix) : resource.key(ns, "");
}

Value value_of(const EntryPtr &entry) {
    return entry == nullptr ? Value() : Value::wrap(entry->value, entry.get());
}

Objects::Objects(std::vector<EntryPtr> entries) : entries_(std::move(entries)) {}
Objects::Objects(Objects &&) noexcept = default;
Objects::~Objects() = default;

void Component::changed(Kind, const Value &, const Value &) {}

void Cluster::State::changed(const Change &change) {
    const Resource *resource = api::resource_of_key(change.entry->key);
    if (resource == nullptr || resource->id != Kind::Lease) { // the journal does not store Leases
        has_changed.set();
    }
    const Value old = value_of(change.old);
    const Value now = change.type == Change::Type::deleted ? Value() : value_of(change.entry);
    // By index, because a component may subscribe or unsubscribe meanwhile.
    for (size_t i = 0; resource != nullptr && i < subscriptions.size(); i++) {
        if (subscriptions[i].kind == resource->id && subscriptions[i].component != nullptr) {
            subscriptions[i].component->changed(resource->id, old, now);
        }
    }
}

Cluster::State::Route Cluster::State::route(Arg name) const {
    for (const Route &one : routes) {
        if (name.text() == one.name) {
            return one;
        }
    }
    return {};
}

Cluster::Cluster(async::Loop &its_loop, Store &its_store, Journal *its_journal, Capacity its_capacity)
    : loop(its_loop), store(its_store), journal(its_journal), capacity(its_capacity), tasks(its_loop),
      state_(std::make_unique<State>(its_loop, its_store)) {
    // Both inflate their table at the first call, which must not come when the heap is full.
    devices::built_in_drivers();
    grants_of(Value());
    store.subscribe("/registry/", *state_);
    if (journal != nullptr) {
        tasks.spawn(flush_delayed_writes(*this, state_->has_changed));
    }
}

Cluster::~Cluster() {
    store.unsubscribe(*state_);
    tasks.close();
    while (!state_->components.empty()) {
        state_->components.pop_back();
    }
}

Component &Cluster::own(std::unique_ptr<Component> component) {
    return *state_->components.emplace_back(std::move(component));
}

void Cluster::subscribe(Kind kind, Component &component) {
    for (State::Subscription &slot : state_->subscriptions) {
        if (slot.component == nullptr) {
            slot = {kind, &component};
            return;
        }
    }
    state_->subscriptions.push_back({kind, &component});
}

void Cluster::unsubscribe(Component &component) {
    for (State::Subscription &slot : state_->subscriptions) {
        if (slot.component == &component) {
            slot.component = nullptr;
        }
    }
}

void Cluster::serve(const char *route, Handler handler) {
    state_->routes.push_back({route, handler, nullptr});
}

void Cluster::serve(const char *route, StreamHandler handler) {
    state_->routes.push_back({route, nullptr, handler});
}

Value Cluster::get(Kind kind, std::string_view ns, std::string_view name) const {
    return value_of(store.get(resource_of(kind).key(ns, name)));
}

Value Cluster::get(Kind kind, StringArg key) const {
    return value_of(store.get(cat(resource_of(kind).prefix, std::string_view(key))));
}

Objects Cluster::list(Kind kind, StringArg ns) const {
    return Objects(store.scan(prefix_of(resource_of(kind), ns)));
}

size_t Cluster::count(Kind kind, std::string_view ns) const {
    return store.count(prefix_of(resource_of(kind), ns));
}

async::Task<void> Cluster::ready() {
    while (!memory::has_room(memory::Work::keeps, controller_pass_bytes)) {
        co_await loop.sleep(memory_poll_ms);
    }
    co_await flash_ready(*this);
}

Failure Cluster::create(Kind kind, Value object, Value *stored) {
    Call call(*this, kind, "create", namespace_of(object), "");
    object.set("kind", call.resource->kind);
    object.set("apiVersion", call.resource->api_version);
    K32_TRY(check_memory(object.dump_size()));
    K32_TRY(check_working_memory(object.dump()));
    K32_TRY(check_fields(call.resource->kind, object, "Ignore", call.warnings));
    K32_TRY(writes::create(call, object));
    if (stored != nullptr) {
        *stored = std::move(object);
    }
    return {};
}

Failure Cluster::update(const Value &object, const char *subresource, Value *stored) {
    ObjectCall call(*this, object, "update", subresource);
    K32_TRY(call.load());
    return call.replace_with(object, stored);
}

Failure Cluster::patch(const Value &object, const Value &changes, const char *subresource, Value *stored) {
    ObjectCall call(*this, object, "patch", subresource);
    K32_TRY(call.load());
    Value patched = call.current;
    merge_patch(patched, changes);
    return call.replace_with(std::move(patched), stored);
}

Failure Cluster::patch_strategic(const Value &object, const Value &changes, const char *subresource,
                                 Value *stored) {
    ObjectCall call(*this, object, "patch", subresource);
    K32_TRY(call.load());
    Value patched = call.current;
    K32_TRY(strategic_patch(*call.resource, patched, changes));
    return call.replace_with(std::move(patched), stored);
}

Failure Cluster::patch_status(const Value &object, const Value &status, Value *stored) {
    return patch(object, make_json("{status:$}", status), "status", stored);
}

Failure Cluster::remove(const Value &object, const DeleteOptions &options) {
    ObjectCall call(*this, object, "delete", "");
    K32_TRY(call.load());
    return writes::remove(call, call.current, options);
}

} // namespace kube32::api
