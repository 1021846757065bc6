// Keeps each Device's Service, driver pod and status. Garbage collection removes them with the Device,
// except the pod of a user's driver (removal.hpp).
#include "kube32/controllers/controller.hpp"

#include "guards.hpp"
#include "health.hpp"
#include "objects.hpp"
#include "removal.hpp"

#include "kube32/api/data/module_store.hpp"
#include "kube32/api/formats/devices.hpp"
#include "kube32/base/array.hpp"
#include "kube32/base/delta.hpp"
#include "kube32/controllers/device_labels.hpp"
#include "kube32/controllers/workloads.hpp"
#include "kube32/generated/api_devices.hpp"
#include "kube32/generated/events.hpp"
#include "kube32/generated/messages_devices.hpp"
#include "kube32/generated/names.hpp"

#include <algorithm>
#include <vector>

namespace kube32::controllers {
namespace {

using namespace api;

class DeviceController final : public Controller {
  public:
    explicit DeviceController(Cluster &in) : Controller(in), health_(in, *this), removals_(in, *this) {
        cluster.subscribe(Kind::ConfigMap, *this);
        cluster.subscribe(Kind::Service, *this);
        cluster.subscribe(Kind::Module, *this);
        watch(Kind::Pod);
        watch(Kind::Device);
    }

    void changed(Kind kind, const Value &old, const Value &now) override {
        if (kind == Kind::ConfigMap) {
            if (old["data"].has(names::rules_guards_key) || now["data"].has(names::rules_guards_key)) {
                for (const Value each : cluster.list(Kind::Device, namespace_of(now ? now : old))) {
                    add(key_of(each));
                }
            }
            return;
        }
        if (kind == Kind::Module) {
            return add_all(Kind::Device);
        }
        std::string key = key_of(now ? now : old);
        if (kind == Kind::Pod) {
            key.resize(key.ends_with("-driver") ? key.rfind('-') : 0);
        }
        if (kind == Kind::Device || cluster.get(Kind::Device, key) || devices::is_own_driver(now)) {
            add(key);
        }
    }

    Failure reconcile(std::string_view key) override {
        const Value owner = cluster.get(Kind::Device, key);
        if (const Value pod = cluster.get(Kind::Pod, cat(key, "-driver")); has_lost_its_device(pod, owner)) {
            removals_.start(key, pod);
        }
        if (!owner || is_deleting(owner)) {
            retries_.erase(key);
            health_.forget(key);
            return {};
        }
        Failure failure = next_step(key, owner);
        if (failure) {
            K32_TRY(report(owner, Value::none(), "Pending", failure.message()));
        }
        return failure;
    }

  private:
    static bool has_lost_its_device(const Value &pod, const Value &owner) {
        const bool is_leaving = is_deleting(owner) && !has_finalizer(owner, names::finalizer_orphan);
        return devices::is_own_driver(pod) && !is_deleting(pod) &&
               (is_leaving || !controller_of(pod).is("uid", uid_of(owner)));
    }

    // A driver on another node, or with other settings of its bus, cannot turn the present part off.
    static bool leaves_its_part(const Value &pod, const Value &wanted) {
        static constexpr std::string_view bus_keys[] = {names::ann_i2c_device, "kube32.io/uart-1",
                                                        "kube32.io/uart-2"};
        for (const std::string_view key : bus_keys) {
            if (pod.at("metadata.annotations")[key] != wanted.at("metadata.annotations")[key]) {
                return true;
            }
        }
        return wanted.at("spec.nodeSelector")["kubernetes.io/hostname"] != node_of(pod);
    }

    // Says so if an object has the name of one of the Device's, but another owner.
    static std::string conflict(const Value &owner, const Value &found) {
        return !found || controller_of(found).is("uid", uid_of(owner))
                   ? std::string()
                   : say(text::devices::name_taken, found.at("kind"), name_of(found));
    }

    // Makes one write, which queues the key again.
    Failure next_step(std::string_view key, const Value &owner) {
        const Value wanted = device::pod_of(owner, cluster.get(Kind::Node, owner.str("status.nodeName")));
        Value service = cluster.get(Kind::Service, key), pod = cluster.get(Kind::Pod, key_of(wanted));
        if (const std::string taken = conflict(owner, pod); !taken.empty()) {
            return report(owner, Value::none(), "Pending", taken);
        }
        if (!service) {
            return cluster.create(Kind::Service, device::service_of(owner));
        }
        if (!pod) {
            return create_pod(key, owner, wanted);
        }
        if (const Value &labels = labels_of(wanted); !is_deleting(pod)) {
            const bool is_edited = labels_of(pod)[device_generation_label] != labels[device_generation_label];
            // The old node would restore an "on" if the Device returned there.
            const bool leaves_its_level =
                owner.at("spec.config").has("restore") && leaves_its_part(pod, wanted);
            if (is_edited &&
                (leaves_its_level || (devices::is_own_driver(pod) && leaves_its_part(pod, wanted)))) {
                removals_.start(key, pod);
                return report(owner, pod, "Pending", text::devices::replacing.text);
            }
            if (is_edited || is_retry_due(key, pod)) {
                return cluster.remove(pod);
            }
            if (device::set_guards(cluster, owner, pod) || labels_of(pod) != labels) {
                pod.set_at("metadata.labels", labels);
                return cluster.update(pod);
            }
        }
        std::string_view message;
        const char *phase = device::state_of(pod, message);
        return report(owner, pod, phase, message);
    }

    // Whether a new pod of a built-in driver would get another module than this one runs.
    bool is_outdated(const Value &owner, const Value &pod) const {
        const Value stored = cluster.get(Kind::Module, cat("driver-", owner.at("spec.driver")));
        const std::string_view running = annotation(pod, names::ann_wasm_sha256).str();
        std::string_view next = stored.str("status.sha256").substr(0, devices::built_in_digits);
        const bool is_replaceable = next.empty() || labels_of(stored)[names::label_built_in] == next;
        for (const devices::DriverModule &driver : devices::modules) {
            if (is_replaceable && owner.is("spec.driver", driver.name)) {
                next = driver.digest;
            }
        }
        return !owner.at("spec.image") && !running.empty() && !running.starts_with(next);
    }

    Failure create_pod(std::string_view key, const Value &owner, Value pod) {
        const std::string module = cat("driver-", owner.at("spec.driver"));
        const Value stored = cluster.get(Kind::Module, module);
        const std::string_view digest = stored.str("status.sha256").substr(0, devices::built_in_digits);
        const Value &label = labels_of(stored)[names::label_built_in];
        for (const devices::DriverModule &driver : devices::modules) {
            if (!owner.is("spec.driver", driver.name) || owner.at("spec.image")) {
                continue;
            }
            const bool is_current = digest == driver.digest;
            // Only a version that the control plane installed is replaced.
            if (digest.empty() || (!is_current && label == digest)) {
                K32_TRY(install(module, driver));
                add(key);
                return {};
            }
            if (is_current && label != digest) {
                Value labeled = stored;
                labeled.edit_at("metadata.labels").set(names::label_built_in, digest);
                K32_TRY(cluster.update(labeled));
                add(key);
                return {};
            }
            if (is_current) {
                adapt_to_built_in(owner, pod);
                connect_to_named_devices(owner, pod);
            }
        }
        device::set_guards(cluster, owner, pod);
        K32_TRY(cluster.create(Kind::Pod, pod));
        cluster.event(owner, names::event_component_devices, events::SuccessfulCreate, name_of(pod));
        return {};
    }

    // Lets a display call the Devices that its lines name, and subscribes it to their topics.
    static void connect_to_named_devices(const Value &owner, Value &pod) {
        constexpr size_t longest_name = 57;
        Value named;
        for (const Member &setting : owner.at("spec.config")) {
            std::string_view rest = setting.str();
            for (consume_until(rest, '{'); !rest.empty(); consume_until(rest, '{')) {
                const size_t end = rest.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-");
                if (end - 1 < longest_name && rest[end] == '.') {
                    named.set(rest.substr(0, end), true);
                }
            }
        }
        named.sort();
        std::string topics;
        int64_t left = devices::driver_of(owner)["topics"].integer();
        for (const Member &name : named) {
            if (left-- > 0) {
                topics += cat(topics.empty() ? "" : ",", names::device_topic_prefix, name.key());
            }
        }
        if (!topics.empty()) {
            pod.edit_at("metadata.annotations").set(names::ann_topics, topics);
        }
        if (devices::driver_of(owner).has("topics")) { // a message can name any Device
            pod.edit_at("spec.containers")
                .edit_item(0)
                ->set("securityContext", make_json("{capabilities:{add:['SERVICE_CALL']}}"));
        }
    }

    // Only for this release's driver: a module that a user has pushed under its name may rely on the
    // defaults.
    static void adapt_to_built_in(const Value &owner, Value &pod) {
        Value &container = *pod.edit_at("spec.containers").edit_item(0);
        if (!owner.at("spec.memory")) {
            const Value own = devices::driver_of(owner)["built_in_memory"];
            container.set_at("resources.limits.memory", own ? own.str() : devices::built_in_memory);
        }
        // A driver that fails to start has logged the invalid setting.
        container.set("terminationMessagePolicy", "FallbackToLogsOnError");
        // Each variable takes a board's memory, and the built-in drivers do not need these.
        const Value longest = devices::driver_of(owner)["tick_ms"];
        Value &variables = container.edit("env");
        for (const char *unneeded : {"DEVICE_NAMESPACE", "DEVICE_TOPIC", longest ? "" : "DEVICE_INTERVAL_MS",
                                     owner.at("spec.i2c.bus") ? "" : "I2C_BUS"}) {
            variables.remove(Value(variables.find("name", unneeded)));
        }
        if (longest) {
            const Value &given = owner.at("spec.intervalMs");
            const Value &tick_ms = given && given.integer() < longest.integer() ? given : longest;
            pod.edit_at("metadata.annotations").set(names::ann_tick_interval, cat(tick_ms, "ms"));
            variables.push(make_json("{name:'DEVICE_TICK_MS',value:$}", cat(tick_ms)));
        }
    }

    // At most two modules are in memory at a time, with one delta.
    static Failure unpack(const devices::DriverModule &driver, Array<uint8_t> &into) {
        std::vector<const devices::DriverModule *> chain{&driver};
        while (chain.back()->base >= 0) {
            chain.push_back(&devices::modules[chain.back()->base]);
        }
        for (; !chain.empty(); chain.pop_back()) {
            Array<uint8_t> delta, next;
            K32_TRY(read_image_data(chain.back()->delta, delta));
            if (!next.resize(chain.back()->size)) {
                return out_of_memory();
            }
            apply_delta(into, delta, {next.data(), next.size()});
            into = std::move(next);
        }
        return {};
    }

    // Creates the Module, or gives it its data.
    Failure install(std::string_view name, const devices::DriverModule &driver) {
        const Value module = cluster.get(Kind::Module, name);
        if (!module) {
            return cluster.create(Kind::Module, make_json("{metadata:{name:$}}", name));
        }
        Array<uint8_t> bytes;
        K32_TRY(unpack(driver, bytes));
        ModuleStore::Hold hold(*cluster.modules, name);
        Value status;
        K32_TRY(hold.keep({bytes.data(), bytes.size()}, status));
        return cluster.patch_status(module, status);
    }

    bool is_retry_due(std::string_view key, const Value &pod) {
        if (!is_finished(pod)) {
            if (is_true(pod, "Ready")) {
                retries_.erase(key);
            }
            return false;
        }
        const auto now_ms = int64_t(cluster.loop.now_ms());
        Value &retry = retries_.edit(key);
        if (!retry.is("uid", uid_of(pod))) {
            const int64_t delay_ms =
                std::clamp(2 * retry["delay"].integer(), devices::retry_first_ms, devices::retry_max_ms);
            retry = make_json("{uid:$,delay:$,due:$}", uid_of(pod), delay_ms, now_ms + delay_ms);
        }
        const int64_t left_ms = retry["due"].integer() - now_ms;
        if (left_ms > 0) {
            add_after(key, uint64_t(left_ms));
        }
        return left_ms <= 0;
    }

    Failure report(Value owner, const Value &pod, const char *phase, std::string_view cause) {
        Value found;
        if (std::string_view(phase) == "Running") {
            found = health_.follow(owner, pod);
            cause = found.str("message");
        } else {
            health_.forget(key_of(owner));
        }
        const Value &named = owner.at("spec.nodeName"), &bound = pod.at("spec.nodeName");
        const std::string no_node = say(text::devices::no_node, named);
        if (std::string_view(phase) == "Pending" && named && !cluster.get(Kind::Node, named.str())) {
            cause = no_node;
        }
        // The driver runs nevertheless: that Service may select it by its labels.
        const std::string taken = conflict(owner, cluster.get(Kind::Service, key_of(owner)));
        const std::string message = cat(cause, cause.empty() || taken.empty() ? "" : "; ", taken);
        Value status = make_json("{phase:$,health:?,nodeName:?,podName:?,message:?,"
                                 "conditions:[{type:'Ready',status:$,observedGeneration:$}]}",
                                 phase, found["health"],
                                 named   ? named
                                 : bound ? bound
                                         : owner.at("status.nodeName"),
                                 name_of(pod), message, found.is("health", "Healthy") ? "True" : "False",
                                 owner.at("metadata.generation"));
        if (is_outdated(owner, pod)) {
            status.edit("conditions").push(make_json("{type:$,status:'True'}", devices::outdated_condition));
        }
        if (status == owner["status"]) {
            return {};
        }
        const bool was_unhealthy = owner.is("status.health", "Unhealthy");
        owner.set("status", status);
        K32_TRY(cluster.update(owner, "status"));
        if (status.is("health", "Unhealthy")) {
            cluster.event(owner, names::event_component_devices, events::DeviceUnhealthy, cause);
        } else if (was_unhealthy && status["health"]) {
            cluster.event(owner, names::event_component_devices, events::DeviceHealthy);
        }
        return {};
    }

    device::HealthChecks health_;
    device::Removals removals_;
    // For a Device whose pod has ended: that pod's uid, its delay, and when it is replaced.
    Value retries_;
};

} // namespace

void add_device_controller(api::Cluster &cluster) {
    cluster.add<DeviceController>(cluster);
}

} // namespace kube32::controllers
