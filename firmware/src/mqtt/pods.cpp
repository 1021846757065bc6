#include "pods.hpp"

#include "kube32/api/formats/checkpoints.hpp"
#include "kube32/formats/mqtt_filters.hpp"
#include "kube32/generated/abi.hpp"
#include "kube32/generated/api_mqtt.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages_mqtt.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::mqtt {

using api::Kind;

namespace {

// A topic may contain spaces, but no comma or control character.
constexpr std::string_view between_topics = ",\t\n\v\f\r";

Value entries_of(const Value &list, std::string_view separators = between_topics) {
    Value found;
    for (std::string_view rest = list.str(); !rest.empty();) {
        const std::string_view part = rest.substr(0, rest.find_first_of(separators));
        if (const std::string_view entry = stripped(part); !entry.empty()) {
            found.push(entry);
        }
        rest.remove_prefix(std::min(part.size() + 1, rest.size()));
    }
    return found;
}

// A migration replaces a pod by one with the same name and another uid.
bool is_or_was(const Value &pod, std::string_view uid) {
    return pod && (api::uid_of(pod) == uid || api::former_uids(pod).contains(uid));
}

bool is_migrating(const Value &pod) {
    return api::is_held_up(pod) || (api::former_uids(pod) && !api::has_started(pod));
}

} // namespace

bool Pods::subscribes(const Value &pod) {
    return contains(api::annotation(pod, names::ann_topics).str(), contract::pod_prefix);
}

bool Pods::is_reserved(std::string_view filter) const {
    const std::string_view first = before_first(filter, '/');
    return first == contract::root || first == before_first(link_.settings.discovery_prefix, '/') ||
           first.starts_with('$');
}

// A leading wildcard does not reach reserved topics.
bool Pods::reaches(std::string_view filter, std::string_view other) const {
    return covers(filter, other) && !(starts_with_wildcard(filter) && is_reserved(other));
}

// What no grant can change. A pod may use the Devices of its namespace, as it can through their Services.
bool Pods::is_open_to(std::string_view ns, std::string_view filter, bool publishes) const {
    if (before_first(filter, '/') == contract::root) {
        return covers(cat(link_.settings.base, ns, publishes ? "/+/set" : "/#"), filter);
    }
    return !is_reserved(filter) || (!publishes && !filter.ends_with("/config"));
}

bool Pods::is_granted(const Value &pod, std::string_view filter, bool publishes) const {
    const auto is_in = [&](const Value &grants) {
        for (const Value &grant : entries_of(grants)) {
            if (is_filter(grant.str()) && reaches(grant.str(), filter)) {
                return true;
            }
        }
        return false;
    };
    const std::string_view name = publishes ? names::ann_mqtt_publish : names::ann_mqtt_subscribe;
    const Value space = cluster_.get(Kind::Namespace, api::namespace_of(pod));
    const Value &ceiling = api::annotation(space, name);
    return (publishes ? is_topic(filter) : is_filter(filter)) &&
           is_open_to(api::namespace_of(pod), filter, publishes) && is_in(api::annotation(pod, name)) &&
           (ceiling.is_null() || is_in(ceiling));
}

void Pods::deny(const Value &pod, std::string_view filter, std::string_view grant) {
    const std::string message = say(text::mqtt::denied, filter, grant);
    link_.warn("Denied", cat("pod ", api::key_of(pod), ": ", message));
    if (const uint64_t now_ms = cluster_.loop.now_ms(); now_ms >= denied_ms_ + contract::resync_ms) {
        denied_ = Value();
        denied_ms_ = now_ms;
    }
    if (const std::string key = cat(api::uid_of(pod), grant); !denied_.contains(key)) {
        denied_.push(key);
        cluster_.record(pod, contract::event_component, "Warning", contract::event_denied, message);
    }
}

void Pods::sync(Value &filters, Value &replay) {
    Value found;
    for (const Value &pod : cluster_.list(Kind::Pod)) {
        if (subscribes(pod) && !api::is_finished(pod)) {
            found.set(api::key_of(pod), subscriber_of(pod, filters, replay));
        }
    }
    subscribers_ = std::move(found);
}

// In a pod's topics, a space may separate two of them or belong to one. The pod's grants decide.
Value Pods::topics_of(const Value &pod) const {
    const auto is_allowed = [&](std::string_view topic) {
        return consume(topic, contract::pod_prefix) && is_granted(pod, topic, false);
    };
    Value found;
    for (const Value &entry : entries_of(api::annotation(pod, names::ann_topics))) {
        const std::string_view whole = entry.str();
        const bool is_one_topic =
            contains(whole, " ") && !contains(whole, cat(" ", contract::pod_prefix)) && is_allowed(whole);
        if (is_one_topic) {
            found.push(whole);
        }
        for (const Value &word : entries_of(entry, " ")) {
            if (!is_one_topic || is_allowed(word.str())) {
                found.push(word.str());
            }
        }
    }
    return found;
}

Value Pods::subscriber_of(const Value &pod, Value &filters, Value &replay) {
    const Value &known = subscribers_[api::key_of(pod)];
    const Value &before = is_or_was(pod, known["uid"].str()) ? known : Value::none();
    const Value &container = pod.at("status.containerStatuses").item(0);
    const bool is_running = container["state"].has("running");
    Value granted, denied;
    for (const Value &entry : topics_of(pod)) {
        std::string_view filter = entry.str();
        if (!consume(filter, contract::pod_prefix)) {
            continue;
        }
        if (!is_granted(pod, filter, false)) {
            denied.push(filter);
            if (!before["denied"].contains(filter)) {
                deny(pod, filter, names::ann_mqtt_subscribe);
            }
        } else if (!is_running && !before["run"]) {
            continue; // it would get the retained messages twice
        } else if (filters.contains(filter)) {
            granted.push(filter);
        } else if (filters.size() < contract::filters) {
            granted.push(filters.push(filter));
        } else {
            link_.warn("QueueFull", say(text::mqtt::many_filters, contract::filters));
        }
    }
    Value subscriber = make_json("{uid:$,filters:$,denied:$,run:$,until:$}", api::uid_of(pod), granted,
                                 denied, before["run"], before["until"]);
    const std::string run = cat(container["restartCount"], granted);
    if (is_running && before["run"] != run) {
        subscriber.set("run", run);
        subscriber.set("until", cluster_.loop.now_ms() + contract::retained_ms);
        for (const Value &filter : granted) {
            replay.push(filter);
        }
    }
    return subscriber;
}

bool Pods::publish(std::string_view ns, std::string_view node, std::string_view uid, std::string_view topic,
                   std::string_view payload) {
    Value pod;
    for (const Value &one : cluster_.list(Kind::Pod, ns)) {
        const bool is_own = api::uid_of(one) == uid;
        if ((is_own || (!pod && is_or_was(one, uid))) && api::node_of(one) == node) {
            pod = one;
        }
    }
    if (pod && is_granted(pod, topic, true)) {
        link_.publish(topic, payload, false);
        return true;
    }
    if (pod) {
        deny(pod, topic, names::ann_mqtt_publish);
    }
    return false;
}

void Pods::received(std::string_view topic, std::string_view payload, bool is_retained) {
    constexpr size_t topic_bytes = abi::topic_bytes - contract::pod_prefix.size();
    for (const Member &subscriber : subscribers_) {
        bool is_wanted = false;
        for (const Value &filter : subscriber["filters"]) {
            is_wanted = is_wanted || reaches(filter.str(), topic);
        }
        if (!is_wanted || !is_open_to(before_first(subscriber.key(), '/'), topic, false) ||
            (is_retained && int64_t(cluster_.loop.now_ms()) > subscriber["until"].integer())) {
            continue;
        }
        if (topic.size() > topic_bytes) {
            return link_.warn("MessageTooLarge", say(text::mqtt::long_topic, topic, topic_bytes));
        }
        courier_.add(cat("pod ", subscriber.key()), payload.size(),
                     deliver(std::string(subscriber.key()), cat(subscriber["uid"]),
                             cat(contract::pod_prefix, topic), std::string(payload)),
                     is_retained);
    }
}

// Addressed to one pod, so that no other pod of its node sees it. It is repeated only if the pod certainly
// has not got it and is migrating.
async::Task<void> Pods::deliver(std::string key, std::string uid, std::string topic, std::string payload) {
    const std::string path =
        cat("/events/", before_first(key, '/'), "/", net::escaped(topic), "?pod=", after_last(key, '/'));
    if (const uint64_t age_ms = cluster_.loop.now_ms() - link_.connected_ms();
        age_ms < contract::announce_ms) {
        co_await cluster_.loop.sleep(uint32_t(contract::announce_ms - age_ms));
    }
    for (Value pod = cluster_.get(Kind::Pod, key); is_or_was(pod, uid);) {
        if (api::is_true(cluster_.get(Kind::Node, api::node_of(pod)), "Ready")) {
            const Courier::Reply reply = co_await courier_.ask(api::node_of(pod), path, payload);
            if (reply.body["delivered"]) {
                co_return;
            }
            if (!reply.was_refused && !reply.body.has("delivered")) {
                break;
            }
        }
        co_await cluster_.loop.sleep(is_migrating(pod) ? limits::proxy_hold_retry_ms : 0);
        const Value before = std::exchange(pod, cluster_.get(Kind::Pod, key));
        if (!is_migrating(before) && !is_migrating(pod) && api::uid_of(before) == api::uid_of(pod)) {
            break;
        }
    }
    link_.warn("NotDelivered", say(text::mqtt::undelivered, cat("pod ", key)));
}

} // namespace kube32::mqtt
