// Pods' events on topics that start with "mqtt.", and their grants. As in mqtt/pods.py.
#pragma once

#include "courier.hpp"

namespace kube32::mqtt {

class Pods {
  public:
    Pods(api::Cluster &cluster, Link &link, Courier &courier)
        : cluster_(cluster), link_(link), courier_(courier) {}

    // Whether a change of this pod may change the subscriptions.
    static bool subscribes(const Value &pod);
    // Adds the granted subscriptions to the array `filters`, and those of pods that have just started to
    // `replay`.
    void sync(Value &filters, Value &replay);
    // After this, every pod gets the retained messages again.
    void clear() { subscribers_ = Value(); }

    // Publishes for the pod of `node` that has or had this uid. False if it has no grant for the topic.
    bool publish(std::string_view ns, std::string_view node, std::string_view uid, std::string_view topic,
                 std::string_view payload);
    void received(std::string_view topic, std::string_view payload, bool is_retained);

  private:
    bool is_reserved(std::string_view filter) const;
    bool reaches(std::string_view filter, std::string_view other) const;
    bool is_open_to(std::string_view ns, std::string_view filter, bool publishes) const;
    bool is_granted(const Value &pod, std::string_view filter, bool publishes) const;
    void deny(const Value &pod, std::string_view filter, std::string_view grant);
    Value topics_of(const Value &pod) const;
    Value subscriber_of(const Value &pod, Value &filters, Value &replay);
    async::Task<void> deliver(std::string key, std::string uid, std::string topic, std::string payload);

    api::Cluster &cluster_;
    Link &link_;
    Courier &courier_;
    // By "NAMESPACE/NAME": uid, filters, the denied ones, the run that got retained messages, and until when.
    Value subscribers_;
    Value denied_; // the pods that got an Event since denied_ms_
    uint64_t denied_ms_ = 0;
};

} // namespace kube32::mqtt
