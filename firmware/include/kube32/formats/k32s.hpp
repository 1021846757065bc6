// K32S, the snapshot format: what is in a snapshot, who takes it in, what a pod expects of one
// (specification, "Snapshot format"). The bytes are told in docs/internals/formats.md.
#pragma once

#include "kube32/base/error.hpp"
#include "kube32/formats/sha256.hpp"
#include "kube32/generated/k32s_layout.hpp"
#include "kube32/generated/limits.hpp"

#include <optional>
#include <span>
#include <string_view>

namespace kube32 {

// The 68 bytes at the front. Times in ms; `unix_time_ms` is 0 when the node's clock was unset.
struct SnapshotHeader {
    Digest image_sha256;
    uint32_t memory_bytes = 0;
    uint32_t memory_pages = 0;
    uint64_t pod_time_ms = 0;
    uint64_t unix_time_ms = 0;
    uint32_t section_count = 0;
};

// A mutable global: i32 and f32 zero-extended, NaN bits kept, funcref an index or null_funcref.
struct SnapshotGlobal {
    uint32_t index;
    uint8_t type; // k32s::type_i32 and so on
    uint64_t bits;
};

// How much of everything is read. Counts, or bytes where the name says so.
struct SnapshotLimits {
    uint64_t sections = limits::k32s_sections;
    uint64_t small_section_bytes = limits::k32s_small_section_bytes;
    uint64_t tables = limits::pod_tables;
    uint64_t table_elements = limits::pod_table_elements;
    uint64_t channels = limits::pod_channels;
    uint64_t channel_name_bytes = limits::pod_channel_name_bytes;
    uint64_t held_events = limits::pod_held_events;
    uint64_t topic_bytes = limits::pod_topic_bytes;
    uint64_t payload_bytes = limits::pod_payload_bytes;
    // Sections of a node's own, which are passed on.
    uint64_t files_bytes = limits::k32s_files_bytes;
    uint64_t config_bytes = limits::k32s_config_bytes;
    uint64_t pod_bytes = limits::api_body_bytes;
};

// What the module and the pod spec allow a snapshot to be. Spans stay the caller's.
struct SnapshotExpectation {
    struct GlobalType {
        uint32_t index;
        uint8_t type;
    };
    struct TableSize {
        uint32_t minimum;
        std::optional<uint32_t> maximum;
    };

    Digest image_sha256{};
    uint64_t memory_limit_bytes = 0;
    uint32_t memory_minimum_pages = 0;
    std::optional<uint32_t> memory_maximum_pages;
    std::span<const GlobalType> mutable_globals; // ascending
    std::span<const TableSize> tables;
    uint32_t function_count = 0;
    Bytes restorable; // one bit for each function that a funcref may name; empty: all of them

    bool has_function(uint64_t index) const {
        return index < function_count &&
               (restorable.empty() || (restorable[index / 8] >> index % 8 & 1) != 0);
    }
};

// Takes a snapshot in as it is read. What came counts only once the reader has finished without an error.
class SnapshotSink {
  public:
    virtual ~SnapshotSink() = default;
    // The header has passed its checks; an Error refuses the snapshot.
    virtual Error header(const SnapshotHeader &header) = 0;
    // A piece of linear memory, straight from the stream.
    virtual void memory(uint32_t offset, Bytes piece) = 0;
    virtual void global(const SnapshotGlobal &global) = 0;
    // `entries` holds little-endian u32, four bytes each.
    virtual Error table(uint32_t index, Bytes entries) = 0;
    virtual void channel(uint32_t handle, std::string_view name) = 0;
    virtual void event(std::string_view topic, Bytes payload) = 0;
    // A section as it stands in the stream: where its header begins and how long its content is, in bytes. An
    // Error refuses the snapshot.
    virtual Error section(uint16_t, uint64_t, uint32_t) { return {}; }
    // A piece of the section told last, whose type this node does not know. Who passes a snapshot on keeps
    // it. An Error refuses the snapshot.
    virtual Error unknown(Bytes) { return {}; }
};

// Gives out a frozen pod's state. Everything must stay as it is until the writer is done.
class SnapshotSource {
  public:
    virtual ~SnapshotSource() = default;
    virtual SnapshotHeader header() const = 0; // the section count is the writer's
    virtual Bytes memory() const = 0;
    virtual uint32_t globals() const = 0; // the mutable ones, ascending
    virtual SnapshotGlobal global(uint32_t place) const = 0;
    virtual uint32_t tables() const = 0;
    virtual std::span<const uint32_t> table(uint32_t index) const = 0;
    virtual uint32_t table_index(uint32_t place) const { return place; }
    virtual uint32_t channels() const = 0; // by handle
    virtual uint32_t channel_handle(uint32_t place) const = 0;
    virtual std::string_view channel_name(uint32_t place) const = 0;
    virtual uint32_t events() const = 0; // by arrival
    virtual std::string_view event_topic(uint32_t place) const = 0;
    virtual Bytes event_payload(uint32_t place) const = 0;
    // Sections of other types, which are passed on as they came; they stand last.
    virtual uint32_t others() const { return 0; }
    virtual uint16_t other_type(uint32_t) const { return 0; }
    virtual Bytes other(uint32_t) const { return {}; }
    // A section's content may continue in further parts that lie elsewhere.
    virtual uint32_t other_parts(uint32_t) const { return 0; }
    virtual Bytes other_part(uint32_t, uint32_t) const { return {}; }
};

// "i32", or "0x42" for a number that is no value type.
std::string snapshot_type_name(uint8_t type);

// "MEMORY", or nothing for an unknown one.
std::string_view snapshot_section_name(uint16_t type);

} // namespace kube32
