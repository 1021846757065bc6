// What a Pod's spec says about its sockets. A pod template works in place of a pod.
#pragma once

#include "kube32/api/objects.hpp"

namespace kube32::api::sockets {

// Whether a container has the capability SOCKETS, and whether any container of a pod has it.
bool is_granted(const Value &container);
bool is_granted_to_any(const Value &pod);
// An array of the container's host ports, as PORT or PORT/udp. They have an effect only with the capability.
Value host_ports(const Value &container);
// Those of all containers of a pod, each once.
Value all_host_ports(const Value &pod);

// What the sockets and TLS sessions among these amounts take of a pod budget.
int64_t charge(const Value &requested, int64_t socket_bytes, int64_t session_bytes);

// Takes the next part, valid or not, from the value of the annotation kube32.io/connect; false at its end.
bool next_entry(std::string_view &rest, std::string &entry);
// Whether the text is HOST:PORT or HOST:PORT/udp. The host and the port may be "*".
bool is_destination(std::string_view entry);

} // namespace kube32::api::sockets
