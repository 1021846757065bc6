#include "devices.hpp"

#include "discovery.hpp"

#include "kube32/api/device_reports.hpp"
#include "kube32/formats/mqtt_filters.hpp"
#include "kube32/generated/api_mqtt.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages_devices.hpp"
#include "kube32/generated/messages_mqtt.hpp"

#include <algorithm>

namespace kube32::mqtt {

using api::Kind;

namespace {

// The order of Devices::filters().
enum : size_t { commands, availabilities, configs };

} // namespace

Value Devices::filters() const {
    const Settings &settings = link_.settings;
    return make_json("[$,$,$,$,$,$]", cat(settings.base, "+/+/set"), cat(settings.base, "+/+/availability"),
                     cat(settings.discovery_prefix, "/+/", node_id(settings), "/+/config"),
                     cat(settings.discovery_prefix, "/status"), contract::birth_topic,
                     cat(settings.base, "status"));
}

Devices::Tracked *Devices::find(std::string_view key) {
    for (Tracked &device : tracked_) {
        if (device.key == key) {
            return &device;
        }
    }
    return nullptr;
}

void Devices::sync() {
    for (auto device = tracked_.begin(); device != tracked_.end();) {
        const Value object = cluster_.get(Kind::Device, device->key);
        if (object && !api::is_deleting(object)) {
            ++device;
        } else {
            withdraw(*device);
            device = tracked_.erase(device);
        }
    }
    for (const Value &object : cluster_.list(Kind::Device)) {
        if (!api::is_deleting(object)) {
            Tracked *known = find(api::key_of(object));
            follow(known != nullptr ? *known : tracked_.emplace_back(), object);
        }
    }
    link_.wake();
}

void Devices::follow(Tracked &device, const Value &object) {
    device.key = api::key_of(object);
    device.driver = object.str("spec.driver");
    device.has_own_driver = !object.str("spec.image").empty();
    const Value pod = cluster_.get(Kind::Pod, cat(device.key, "-driver"));
    const bool is_running = api::controller_of(pod).is("uid", api::uid_of(object)) &&
                            !api::is_deleting(pod) &&
                            pod.at("status.containerStatuses").item(0)["state"].has("running") &&
                            api::is_true(cluster_.get(Kind::Node, api::node_of(pod)), "Ready");
    device.node = is_running ? api::node_of(pod) : "";
    device.is_ready = is_running && api::is_true(pod, "Ready");
    const std::string run = is_running ? cat(api::uid_of(pod), api::container_id(pod)) : "";
    if (std::exchange(device.run, run) != run && is_running) {
        device.state.clear();
        device.is_ok = device.responds = device.is_state_due = device.is_readable = false;
        postpone_poll(device);
        device.ask_again_ms = 0;
    }
    if (const uint64_t now_ms = cluster_.loop.now_ms(); is_running && now_ms >= device.ask_again_ms) {
        device.ask_again_ms = now_ms + contract::deliver_ms;
        courier_.add(cat("Device ", device.key), 0, describe(device.key, run));
    }
}

void Devices::clear(bool withdraws) {
    polled_nodes_ = Value();
    for (; !tracked_.empty(); tracked_.pop_front()) {
        if (withdraws) {
            withdraw(tracked_.front());
        }
    }
}

void Devices::withdraw(const Tracked &device) {
    if (link_.is_connected()) {
        for (const Value &topic : device.topics) {
            link_.publish(topic.str(), "", true);
        }
        clear_topics(device.key);
    }
}

// The availability is published first and cleared last, so that it marks every Device that has a state.
void Devices::clear_topics(std::string_view key) {
    if (link_.publish(cat(link_.settings.base, key, "/state"), "", true) &&
        link_.publish(cat(link_.settings.base, key, "/responding"), "", true)) {
        link_.publish(cat(link_.settings.base, key, "/availability"), "", true);
    }
}

void Devices::report(std::string_view key, std::string_view payload) {
    Tracked *device = find(key);
    if (device == nullptr) {
        return;
    }
    Value reading;
    const bool is_valid =
        payload.size() <= contract::report_bytes && !Value::parse(payload, reading) && reading.is_object();
    if (is_valid && reading.is("more", true) && !reading.has("readings")) { // too large for an event
        device->poll_ms = std::min(device->poll_ms, cluster_.loop.now_ms());
        return;
    }
    postpone_poll(*device);
    link_.wake();
    if (!is_valid) {
        device->is_ok = device->responds = false;
        return link_.warn("InvalidReading", say(text::mqtt::bad_report, key, contract::report_bytes));
    }
    device->state = stripped(payload);
    device->is_ok = !reading.is("ok", false);
    device->is_state_due = device->responds = true;
    device->failures = 0;
}

void Devices::postpone_poll(Tracked &device) const {
    device.poll_ms = cluster_.loop.now_ms() + contract::poll_ms;
}

void Devices::poll() {
    Value due;
    for (const Tracked &device : tracked_) {
        if (!device.node.empty() && !polled_nodes_.has(device.node) &&
            cluster_.loop.now_ms() >= device.poll_ms) {
            due.edit(device.node).push(device.key);
        }
    }
    for (const Member &keys : due) {
        polled_nodes_.set(keys.key(), true);
        courier_.spawn(poll_node(std::string(keys.key()), keys));
    }
    link_.wake(); // for what could not be published for lack of memory
}

async::Task<void> Devices::poll_node(std::string node, Value keys) {
    for (const Value &key : keys) {
        if (Tracked *device = find(key.str())) {
            device->poll_ms = 0;
        }
        const Value found = co_await api::read_device_report(cluster_, cluster_.get(Kind::Device, key.str()));
        // An event or a new container during the request is more recent than the response.
        if (Tracked *device = find(key.str());
            device != nullptr && device->poll_ms == 0 && device->node == node) {
            reconcile(*device, found);
        }
    }
    polled_nodes_.erase(node);
}

void Devices::reconcile(Tracked &device, const Value &found) {
    const std::string payload = found.dump();
    if (found && cluster_.device_listener != nullptr) {
        cluster_.device_listener->heard(device.key, payload);
    }
    if (found && !found.is("error", text::devices::invalid_report)) {
        Value known;
        if (Value::parse(device.state, known) || known["ok"] != found["ok"] ||
            known["readings"] != found["readings"] || known["output"] != found["output"] ||
            known["error"] != found["error"]) {
            report(device.key, payload);
        }
        device.is_ok = bool(found["ok"]);
        device.is_readable = device.responds = true;
        device.failures = 0;
    } else if (device.is_readable && ++device.failures >= contract::poll_failures) {
        device.is_ok = device.responds = false;
    }
    if (device.failures == 0 || device.failures >= contract::poll_failures) {
        postpone_poll(device);
    }
    link_.wake();
}

void Devices::repeat() {
    for (Tracked &device : tracked_) {
        device.availability = device.responding = {};
        device.is_state_due = !device.state.empty();
        device.is_config_due = device.is_described;
        device.announced = 0;
    }
    link_.wake();
}

bool Devices::publish_next() {
    bool is_any_due = false;
    for (auto at = tracked_.begin(); at != tracked_.end(); ++at) {
        Tracked &device = *at;
        const std::string_view now = device.is_ready && device.is_ok ? contract::online : contract::offline;
        const std::string_view responding =
            device.is_ready && device.responds ? contract::online : contract::offline;
        const auto is_responding_due = [&] {
            return device.has_own_driver && device.responding != responding;
        };
        const auto is_due = [&] {
            return device.is_config_due || device.is_state_due || device.availability != now ||
                   is_responding_due();
        };
        if (!is_due()) {
            continue;
        }
        const std::string topic = cat(link_.settings.base, device.key, "/");
        const auto publish_availability = [&] {
            if (device.availability != now && link_.publish(cat(topic, "availability"), now, true)) {
                device.availability = now;
            }
        };
        if (device.is_config_due) {
            announce(device);
        }
        if (device.availability.empty() || now == contract::offline) {
            publish_availability();
        }
        if (device.is_state_due) {
            device.is_state_due = !link_.publish(cat(topic, "state"), device.state, true);
        }
        publish_availability();
        if (is_responding_due() && link_.publish(cat(topic, "responding"), responding, true)) {
            device.responding = responding;
        }
        if (link_.has_unsent()) {
            tracked_.splice(tracked_.end(), tracked_, at); // so that a busy Device cannot starve the others
            return true;
        }
        is_any_due |= is_due();
    }
    return is_any_due;
}

// Publishes the next entities. All of them at once could exceed the outbox.
void Devices::announce(Tracked &device) {
    constexpr size_t batch = 16, bytes_per_value = 384;
    // Each entity is at least one value of the description. The reserve covers a small one.
    const size_t values = JsonExtent(device.description).values;
    if (values > 2 * batch && api::check_memory(values * bytes_per_value)) {
        return link_.warn("OutOfMemory", text::mqtt::no_memory);
    }
    bool is_complete = true;
    const size_t end = device.announced + batch;
    size_t index = 0;
    Value stale = device.topics;
    for (const Member &entity : entities_of(Value::wrap(device.description), is_complete)) {
        const std::string topic = config_topic(link_.settings, device.key, entity.key());
        stale.remove(topic);
        if (index++ < device.announced) {
            continue;
        }
        if (device.announced == end ||
            !link_.publish(
                topic,
                config_payload(link_.settings, device.key, device.driver, entity, device.has_own_driver),
                true)) {
            return;
        }
        device.announced++;
        device.topics.remove(topic);
        device.topics.push(topic);
    }
    for (const Value &topic : stale) {
        link_.publish(topic.str(), "", true);
        device.topics.remove(topic);
    }
    device.is_config_due = false;
    if (!is_complete) {
        link_.warn("InvalidDescription", say(text::mqtt::skipped_entity, device.key, contract::entities));
    }
}

void Devices::received(std::string_view topic, std::string_view payload, bool is_retained) {
    const Value own = filters();
    const auto is = [&](size_t index) { return !payload.empty() && covers(own.item(index).str(), topic); };
    const std::string_view parent = topic.substr(0, topic.rfind('/'));
    const std::string_view key = parent.substr(std::min(link_.settings.base.size(), parent.size()));
    if (!is_retained && is(commands)) {
        command(key, topic, payload);
    } else if (is_retained && is(availabilities) && find(key) == nullptr) {
        clear_topics(key);
    } else if (is_retained && is(configs)) {
        found_config(topic, after_last(parent, '/'));
    }
}

// `id` is "NAMESPACE_NAME_ENTITY". The first two contain no underscore.
void Devices::found_config(std::string_view topic, std::string_view id) {
    const std::string_view ns = consume_until(id, '_');
    Tracked *device = find(cat(ns, "/", before_first(id, '_')));
    if (device != nullptr && device->topics.contains(topic)) {
        return;
    }
    const bool is_announced = device != nullptr && device->is_described && !device->is_config_due;
    if (device == nullptr || is_announced || device->topics.size() >= 2 * contract::entities) {
        link_.publish(topic, "", true);
    } else {
        device->topics.push(topic); // announce() clears it, unless the driver still has that entity
    }
}

void Devices::command(std::string_view key, std::string_view topic, std::string_view payload) {
    if (payload.size() > contract::report_bytes) {
        return link_.warn("MessageTooLarge",
                          say(text::mqtt::too_large, payload.size(), topic, contract::report_bytes));
    }
    const Tracked *device = find(key);
    if (device == nullptr || device->node.empty()) {
        return link_.warn("CommandFailed", say(text::mqtt::no_driver, key));
    }
    const Value action = Value::wrap(contract::commands)[ascii_lower(stripped(payload))];
    courier_.add(cat("Device ", key), payload.size(),
                 send(std::string(key), std::string(action ? action.str() : payload)));
}

// Repeats a request that the driver has not seen, as long as it runs. The status is 0 if there is no
// response.
async::Task<Courier::Reply> Devices::ask(std::string_view key, const char *path,
                                         std::optional<std::string_view> body) {
    const std::string target = cat("/proxy/", key, "-driver/", path);
    for (const Tracked *device = find(key); device != nullptr && !device->node.empty(); device = find(key)) {
        const std::string node = device->node;
        Courier::Reply reply = co_await courier_.ask(node, target, body);
        if (!reply.was_refused) {
            co_return reply;
        }
        co_await cluster_.loop.sleep(limits::proxy_hold_retry_ms);
    }
    co_return Courier::Reply();
}

async::Task<void> Devices::send(std::string key, std::string body) {
    const Courier::Reply reply = co_await ask(key, "", body);
    if (reply.status == 0) {
        link_.warn("NotDelivered", say(text::mqtt::undelivered, cat("Device ", key)));
    } else if (reply.status >= 300) {
        const Value &cause = reply.body["error"];
        link_.warn("CommandFailed", say(text::mqtt::command_failed, key,
                                        cause.is_string() ? cat(cause) : cat("HTTP ", reply.status)));
    }
}

// Also fetches the current reading, because some drivers publish only changes.
async::Task<void> Devices::describe(std::string key, std::string run) {
    const Courier::Reply described = co_await ask(key, "describe");
    const Courier::Reply current = co_await ask(key, "");
    Tracked *device = find(key);
    if (device == nullptr || device->run != run || described.status == 0 || current.status == 0) {
        co_return;
    }
    const bool is_valid = described.status == 200 && described.body.is_object();
    if (!is_valid) {
        link_.warn("InvalidDescription", say(text::mqtt::bad_description, key));
    }
    device->description = is_valid ? described.body.dump() : "{}";
    device->ask_again_ms = UINT64_MAX;
    device->is_described = device->is_config_due = true;
    device->announced = 0;
    device->is_readable |= current.body["ok"].is_bool();
    if (device->state.empty() && current.body.has("ok")) {
        report(key, current.body.dump());
    }
    link_.wake();
}

} // namespace kube32::mqtt
