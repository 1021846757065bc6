#include "kube32/controllers/fit.hpp"

#include "kube32/api/formats/blockers.hpp"
#include "kube32/api/formats/needs.hpp"
#include "kube32/api/formats/sockets.hpp"
#include "kube32/controllers/node_match.hpp"
#include "kube32/generated/api_migration.hpp"
#include "kube32/generated/messages_fit.hpp"

#include <algorithm>

namespace kube32::controllers {

using namespace api;

namespace {

constexpr struct {
    const char *name;
    Text<0> unit;
} footprint_fields[] = {
    {"moduleBytes", text::fit::module_bytes},     {"filesBytes", text::fit::files_bytes},
    {"volumeBytes", text::fit::volume_bytes},     {"volumeFiles", text::fit::volume_files},
    {"configBytes", text::fit::config_bytes},     {"channels", text::fit::channels},
    {"tableElements", text::fit::table_elements}, {"eventBytes", text::fit::event_bytes},
};
constexpr int64_t largest_size = int64_t(1) << 48;

// What a node with a fixed pool charges beside the linear memory.
int64_t overhead_of(const Value &pod, const Value &capacity) {
    return reported_size(capacity["podOverheadBytes"]) +
           sockets::charge(pod_requests(pod), reported_size(capacity["socketBytes"]),
                           reported_size(capacity["tlsSessionBytes"]));
}

// A node with a fixed pool reserves the memory limit when the container starts.
int64_t memory_cost(const Value &pod, const Value &footprint, const Value &capacity) {
    const int64_t size = reported_size(footprint["memoryBytes"]);
    const int64_t overhead = overhead_of(pod, capacity);
    if (overhead == 0) {
        return size;
    }
    const int64_t limit = std::clamp<int64_t>(memory_limit(first_container(pod)), 0, largest_size);
    const int64_t pages = limit / k32s::page_bytes;
    const int64_t reserved =
        pages == 0
            ? (limit + 7) / 8 * 8
            : k32s::page_bytes * std::clamp<int64_t>(footprint["memoryMaxPages"].integer(pages), 0, pages);
    return std::max(size, reserved) + overhead;
}

std::string memory_obstacle(const Value &pod, const Value &footprint, const Value &capacity,
                            const Value &incoming) {
    const int64_t size = reported_size(footprint["memoryBytes"]);
    const int64_t default_limit = capacity.at("limits.memoryBytes").integer(size);
    if (size > default_limit && memory_limit(first_container(pod)) < 0) {
        return say(text::fit::default_memory, size, default_limit);
    }
    if (!capacity["freeBytes"].is_integer()) {
        return {};
    }
    int64_t free = reported_size(capacity["freeBytes"]);
    for (const Value &other : incoming) {
        free -= std::max<int64_t>(0, memory_cost(other["pod"], other["footprint"], capacity) -
                                         held_by(other["pod"], capacity));
    }
    const int64_t own = held_by(pod, capacity); // a copy there resumes, or is dropped before the restore
    free = own + std::max<int64_t>(free, 0);
    int64_t needed = memory_cost(pod, footprint, capacity);
    const int64_t block = needed - overhead_of(pod, capacity);
    if (capacity.has("modules") && !capacity["modules"].contains(pinned_digest(pod))) {
        needed += reported_size(footprint["moduleBytes"]);
    }
    if (needed > free) {
        return say(text::fit::free_memory, needed, free);
    }
    const int64_t largest = capacity["largestBytes"].integer(block);
    return own == 0 && block > largest ? say(text::fit::fragmented, block, largest) : std::string();
}

} // namespace

int64_t reported_size(const Value &number) {
    return std::clamp<int64_t>(number.integer(), 0, largest_size);
}

int64_t held_by(const Value &pod, const Value &capacity) {
    return reported_size(capacity["pods"][key_of(pod)]);
}

Value obstacles(const Value &pod, const Value &footprint, const Value &capacity, const Value &incoming) {
    Value found = make_json("[?]", memory_obstacle(pod, footprint, capacity, incoming));
    const Value &most = capacity["limits"];
    for (const auto &[name, unit] : footprint_fields) {
        if (footprint[name].integer() > most[name].integer(INT64_MAX)) {
            found.push(say(text::fit::limit, footprint[name], unit, most[name]));
        }
    }
    if (const Value &assets = footprint["assets"];
        assets && capacity.has("assets") && !capacity["assets"].contains(assets)) {
        found.push(say(text::fit::assets, assets));
    }
    return found;
}

} // namespace kube32::controllers
