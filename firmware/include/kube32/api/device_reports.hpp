// What the drivers of Devices report: their response to GET /, and their events.
#pragma once

#include "kube32/api/cluster.hpp"

namespace kube32::api {

// Set as Cluster::device_listener.
class DeviceListener {
  public:
    // An event on the topic of the Device with this key. Any pod of the namespace may have sent it.
    virtual void heard(std::string_view key, std::string_view payload) = 0;

  protected:
    ~DeviceListener() = default;
};

struct PodResponse {
    bool is_server_error() const { return status == 0 || status >= 500; }

    Value json;          // null unless the body is JSON
    uint32_t status = 0; // 0 without a response in time
};

// A GET of a path without its first slash, or a POST if there is a body.
async::Task<void> request_from_pod(Cluster &cluster, const Value &pod, std::string_view path,
                                   std::string_view body, PodResponse &response);

// Reads the report of a Running Device. Null unless the response is a JSON object with a boolean "ok". For
// any other body with the status 200, the error is text::devices::invalid_report.
async::Task<Value> read_device_report(Cluster &cluster, Value device);

} // namespace kube32::api
