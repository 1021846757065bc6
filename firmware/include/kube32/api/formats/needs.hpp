// What pods ask of their nodes: amounts of resources, capabilities and storage.
#pragma once

#include "kube32/api/objects.hpp"

namespace kube32::api {

// A resource list as an object of integers, with cpu in thousandths.
Value amounts(const Value &quantities);
void add_amount(Value &total, std::string_view name, int64_t amount);
void add_amounts(Value &total, const Value &more);
// A limit is the default of a request.
Value container_requests(const Value &container);
// What the pod takes: the sum of its containers, or more if an init container needs more.
Value pod_requests(const Value &pod);
// What the pod takes of a pod budget at its start. A container without a memory limit counts as one page.
int64_t pod_charge(const Value &pod);
Value allocatable(const Value &node);
// The container's limits.memory, or its esp32.io/psram if that is larger; negative without a limit.
int64_t memory_limit(const Value &container);
// An array of the capabilities that the pod's containers add, each once.
Value added_capabilities(const Value &pod);
// An array of the names of the pod's claims and kube32.io/sd volumes, each once.
Value volume_claims(const Value &pod);

const Value &first_container(const Value &pod);
bool is_daemon_pod(const Value &pod);
bool is_cordoned(const Value &node);
// Adds an item to an array unless it has it.
void push_unique(Value &items, Arg item);

} // namespace kube32::api
