// The Devices' topics: readings, availability, commands and discovery. As in mqtt/devices.py.
//
// Nothing is stored. The broker's retained messages record what was announced, and those of a Device that no
// longer exists are cleared when they arrive after connecting.
//
// Events can be lost, so a driver that has been silent for poll_ms is read, and a difference is published.
#pragma once

#include "courier.hpp"

namespace kube32::mqtt {

class Devices {
  public:
    Devices(api::Cluster &cluster, Link &link, Courier &courier)
        : cluster_(cluster), link_(link), courier_(courier) {}

    // Compares the known Devices with the cluster's.
    void sync();
    // Forgets all Devices. With `withdraws`, it also clears their retained messages.
    void clear(bool withdraws);
    size_t size() const { return tracked_.size(); }
    // An array of what it subscribes to.
    Value filters() const;

    // An event on the topic of the Device with this "NAMESPACE/NAME".
    void report(std::string_view key, std::string_view payload);
    void received(std::string_view topic, std::string_view payload, bool is_retained);
    // Reads the drivers that are due, one at a time on each node.
    void poll();
    // Makes everything due again.
    void repeat();
    // Publishes what is due for the first Device that has messages; false if nothing is due. A reading
    // replaces one that is still waiting.
    bool publish_next();

  private:
    struct Tracked {
        std::string key, driver;
        std::string node;  // where its driver runs; "" if it does not
        std::string run;   // identifies its container
        std::string state; // the last reading
        std::string description;
        Value topics;                       // discovery topics that the broker retains
        std::string_view availability = {}; // as last published
        std::string_view responding = {};   // as last published
        uint64_t ask_again_ms = 0;          // for its description
        uint64_t poll_ms = 0;               // when its driver is read next
        uint32_t failures = 0;              // reads in a row without a report
        uint32_t announced = 0;             // entities, while is_config_due
        // Whether its driver has ever responded with a report. One that only publishes is not expected to.
        bool is_readable = false;
        bool is_ready = false, is_ok = false, is_described = false;
        // Only a Device with its own driver has the topic "responding", which ignores the sensors' health.
        bool has_own_driver = false, responds = false;
        bool is_state_due = false, is_config_due = false;
    };

    Tracked *find(std::string_view key);
    void follow(Tracked &device, const Value &object);
    void withdraw(const Tracked &device);
    void clear_topics(std::string_view key);
    void found_config(std::string_view topic, std::string_view id);
    void announce(Tracked &device);
    void command(std::string_view key, std::string_view topic, std::string_view payload);
    async::Task<Courier::Reply> ask(std::string_view key, const char *path,
                                    std::optional<std::string_view> body = {});
    async::Task<void> send(std::string key, std::string body);
    async::Task<void> describe(std::string key, std::string run);
    async::Task<void> poll_node(std::string node, Value keys);
    void reconcile(Tracked &device, const Value &found);
    void postpone_poll(Tracked &device) const;

    api::Cluster &cluster_;
    Link &link_;
    Courier &courier_;
    std::list<Tracked> tracked_;
    Value polled_nodes_;
};

} // namespace kube32::mqtt
