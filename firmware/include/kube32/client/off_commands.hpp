// The requests that turn a driver's outputs off. host/kube32/client/turning_off.py is the same in Python.
#pragma once

#include "kube32/json/view.hpp"

#include <list>

namespace kube32::client {

struct OffCommand {
    std::string output;
    std::string path, body;   // of a POST to the driver; the path has no first slash
    std::string_view problem; // instead of those: why the output may stay on
};

// `description` is the response to GET /describe, and `report` that to GET /. A door is never pulsed.
std::list<OffCommand> off_commands(JsonView description, JsonView report);

} // namespace kube32::client
