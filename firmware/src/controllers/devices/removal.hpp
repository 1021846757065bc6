// Deletes the pod of a user's driver once its outputs are off. The node releases pins by itself, but a part
// on a bus keeps its level. host/kube32/controllers/devices/removal.py is the same in Python.
#pragma once

#include "kube32/controllers/controller.hpp"

namespace kube32::controllers::device {

class Removals {
  public:
    // `devices` gets the key of a Device whose removal has ended.
    Removals(api::Cluster &cluster, Controller &devices) : cluster_(cluster), devices_(devices) {}

    // Does nothing if the pod is already being removed.
    void start(std::string_view key, const Value &pod);

  private:
    async::Task<void> remove(std::string key, std::string uid);

    api::Cluster &cluster_;
    Controller &devices_;
    Value busy_; // by the key of the Device
};

} // namespace kube32::controllers::device
