// A pod's state between two calls, out of an instance and into one (specification, "What moves"). No frame is
// live then: memory, mutable globals and tables are all of the module's state; what the node keeps for the
// pod comes beside it.
#pragma once

#include "kube32/formats/k32s.hpp"
#include "kube32/wasm/instance.hpp"

#include <memory>
#include <string>

namespace kube32::wasm {

// Content that a snapshot shares with its owner. A board has no memory for a copy.
using SharedText = std::shared_ptr<const std::string>;

// Takes a section as it streams in.
class SectionReader {
  public:
    virtual ~SectionReader() = default;
    virtual void begin(uint32_t length) = 0;
    virtual Error read(Bytes piece) = 0;
};

// What a node keeps for a pod and a snapshot carries: clock, open channels, held events, and sections that
// this node does not read itself (files, log lines, configuration of a laptop's pod). Those are written as
// they came.
class Carried {
  public:
    virtual ~Carried() = default;
    virtual uint64_t pod_time_ms() const = 0;
    virtual uint64_t unix_time_ms() const = 0;
    virtual uint32_t channels() const = 0;
    virtual uint32_t channel_handle(uint32_t place) const = 0;
    virtual std::string_view channel_name(uint32_t place) const = 0;
    virtual uint32_t events() const = 0;
    virtual std::string_view event_topic(uint32_t place) const = 0;
    virtual Bytes event_payload(uint32_t place) const = 0;

    virtual void set_times(uint64_t pod_ms, uint64_t unix_ms) = 0;
    virtual void open_channel(uint32_t handle, std::string_view name) = 0;
    virtual void add_event(std::string_view topic, Bytes payload) = 0;

    uint32_t sections() const { return uint32_t(sections_.size()); }
    uint16_t section_type(uint32_t place) const { return sections_[place].type; }
    Bytes section(uint32_t place) const {
        return {contents_.data() + sections_[place].first, sections_[place].size};
    }
    // What follows that content in a snapshot.
    virtual std::span<const SharedText> shared_parts(uint16_t) const { return {}; }
    // A new section, and a piece of it; an Error when there is no memory for it.
    Error begin_section(uint16_t type);
    Error add_to_section(Bytes piece);
    // A section in the place of the one of its type, if there is one; they stand by ascending type.
    Error put_section(uint16_t type, Bytes content);
    void drop_section(uint16_t type);
    // The contents of all sections, where they lie.
    Bytes section_bytes() const { return {contents_.data(), contents_.size()}; }

  private:
    struct Section {
        uint16_t type;
        size_t first;
        size_t size;
    };
    Array<Section> sections_;
    Array<uint8_t> contents_;
};

// The state of a frozen instance, for a SnapshotWriter.
class StateSource final : public SnapshotSource {
  public:
    StateSource(Instance &instance, const Carried &carried);

    SnapshotHeader header() const override;
    Bytes memory() const override;
    uint32_t globals() const override { return uint32_t(mutable_.size()); }
    SnapshotGlobal global(uint32_t place) const override;
    uint32_t tables() const override { return uint32_t(instance_.module().tables.size()); }
    std::span<const uint32_t> table(uint32_t index) const override { return instance_.table(index); }
    uint32_t channels() const override { return carried_.channels(); }
    uint32_t channel_handle(uint32_t place) const override { return carried_.channel_handle(place); }
    std::string_view channel_name(uint32_t place) const override { return carried_.channel_name(place); }
    uint32_t events() const override { return carried_.events(); }
    std::string_view event_topic(uint32_t place) const override { return carried_.event_topic(place); }
    Bytes event_payload(uint32_t place) const override { return carried_.event_payload(place); }
    uint32_t others() const override { return carried_.sections(); }
    uint16_t other_type(uint32_t place) const override { return carried_.section_type(place); }
    Bytes other(uint32_t place) const override { return carried_.section(place); }
    uint32_t other_parts(uint32_t place) const override {
        return uint32_t(carried_.shared_parts(other_type(place)).size());
    }
    Bytes other_part(uint32_t place, uint32_t part) const override {
        return as_bytes(*carried_.shared_parts(other_type(place))[part]);
    }
    bool whole() const { return whole_; } // false: there was no memory for the list of globals

  private:
    Instance &instance_;
    const Carried &carried_;
    Array<uint32_t> mutable_;
    bool whole_ = true;
};

// What a snapshot must be to fit an instance. Keeps the lists that the expectation points to.
class StateExpectation {
  public:
    explicit StateExpectation(const Instance &instance);
    const SnapshotExpectation &get() const { return expectation_; }
    bool whole() const { return whole_; }

  private:
    Array<SnapshotExpectation::GlobalType> globals_;
    Array<SnapshotExpectation::TableSize> tables_;
    SnapshotExpectation expectation_;
    bool whole_ = true;
};

// Writes what a SnapshotReader reads into an instance that has not run since it was started for a restore.
// After a refusal the instance is of no use.
class StateSink final : public SnapshotSink {
  public:
    // FILES goes to `files` if there is one, else to `carried`.
    StateSink(Instance &instance, Carried &carried, SectionReader *files = nullptr)
        : instance_(instance), carried_(carried), files_(files) {}

    Error header(const SnapshotHeader &header) override;
    void memory(uint32_t offset, Bytes piece) override;
    void global(const SnapshotGlobal &global) override { instance_.set_global(global.index, global.bits); }
    Error table(uint32_t index, Bytes entries) override;
    void channel(uint32_t handle, std::string_view name) override { carried_.open_channel(handle, name); }
    void event(std::string_view topic, Bytes payload) override { carried_.add_event(topic, payload); }
    Error section(uint16_t type, uint64_t offset, uint32_t length) override;
    Error unknown(Bytes piece) override;

  private:
    Instance &instance_;
    Carried &carried_;
    SectionReader *files_;
    bool in_files_ = false;
    bool keeps_ = false; // the section that comes now
};

} // namespace kube32::wasm
