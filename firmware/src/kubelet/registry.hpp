// The pods of this node by name.
#pragma once

#include "pod.hpp"

#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"

#include <algorithm>
#include <map>

namespace kube32::kubelet {

class Registry {
  public:
    using Key = std::pair<std::string, std::string>;

    PodPtr find(const std::string &space, const std::string &name) const {
        const auto found = pods_.find({space, name});
        return found == pods_.end() ? nullptr : found->second;
    }
    void put(const PodPtr &pod) { pods_[{pod->space(), pod->name()}] = pod; }
    void drop(const PodPtr &pod) {
        const auto found = pods_.find({pod->space(), pod->name()});
        if (found != pods_.end() && found->second == pod) {
            pods_.erase(found);
        }
    }
    std::vector<PodPtr> all() const {
        std::vector<PodPtr> found;
        found.reserve(pods_.size());
        for (const auto &[key, pod] : pods_) {
            found.push_back(pod);
        }
        return found;
    }
    // The run with the most memory that can be taken away; nullptr without one. It allocates nothing.
    Run *largest() const {
        Run *found = nullptr;
        for (const auto &[key, pod] : pods_) {
            for (const auto &container : pod->containers()) {
                Run *run = container->run();
                const bool is_larger = run != nullptr && run->can_lose_memory() && run->memory_bytes() != 0 &&
                                       (found == nullptr || run->memory_bytes() > found->memory_bytes());
                found = is_larger ? run : found;
            }
        }
        return found;
    }
    bool waits_for_memory() const {
        return std::any_of(pods_.begin(), pods_.end(),
                           [](const auto &entry) { return entry.second->waits_for_memory(); });
    }
    // Delivers an event to the subscribed pods, or to the one that is named; how many took it.
    uint32_t deliver(const std::string &space, const std::string &topic, const std::string &payload,
                     const std::string &only) {
        uint32_t taken = 0;
        for (const auto &[key, pod] : pods_) {
            const bool wanted = only.empty() ? pod->is_subscribed(topic) : pod->name() == only;
            if (pod->space() == space && wanted && !pod->is_away) {
                taken += pod->deliver({topic, payload});
            }
        }
        return taken;
    }
    // Copies an event to the channel of its topic, and tells the pods that have it open if that fails.
    void feed(wasm::ChannelHub &channels, const std::string &space, const std::string &topic,
              const std::string &payload) {
        if (channels.feed(space, topic, as_bytes(payload))) {
            return;
        }
        for (const auto &[key, pod] : pods_) {
            if (pod->space() == space && pod->has_channel(topic)) {
                pod->report_dropped(topic, text::statuses::event_no_channel.text);
            }
        }
    }
    // The node could not take an event: tells the pods that would have got it.
    void report_dropped(const std::string &space, const std::string &topic, const std::string &only,
                        std::string_view cause) {
        for (const auto &[key, pod] : pods_) {
            const bool wanted =
                only.empty() ? pod->is_subscribed(topic) || pod->has_channel(topic) : pod->name() == only;
            if (pod->space() == space && wanted) {
                pod->report_dropped(topic, cause);
            }
        }
    }
    // These two are as in `Surroundings`.
    int32_t report_serial(const client::Object &watcher, std::string_view device) const {
        const std::string space = watcher.namespace_();
        const PodPtr driver = find(space, std::string(device).append(driver_suffix));
        const Run *run = driver != nullptr ? driver->run() : nullptr;
        const int32_t serial = run != nullptr ? run->serial_of_report() : 0;
        const PodPtr pod = serial != 0 ? find(space, watcher.name()) : nullptr;
        return pod != nullptr && pod->is_subscribed(topic_of(device)) ? serial : 0;
    }
    void announce_report(const client::Object &driver, KeptReport::News news) const {
        const std::string space = driver.namespace_();
        std::string device = driver.name();
        device.resize(device.size() - driver_suffix.size());
        const std::string topic = topic_of(device);
        for (const auto &[key, pod] : pods_) {
            for (const auto &container : pod->containers()) {
                Run *run = container->run();
                if (run != nullptr && run->watches_reports() && key.first == space &&
                    pod->is_subscribed(topic)) {
                    run->hear_of_report(topic, news);
                }
            }
        }
    }

    bool is_listed = false;   // the control plane has listed the node's pods
    bool has_resumed = false; // pods were started before that

  private:
    static std::string topic_of(std::string_view device) {
        return std::string(names::device_topic_prefix).append(device);
    }

    std::map<Key, PodPtr> pods_;
};

} // namespace kube32::kubelet
