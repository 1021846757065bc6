// Reads K32S as it streams in: refuses as soon as a lie shows, and grows only by bytes that have arrived.
#pragma once

#include "kube32/base/array.hpp"
#include "kube32/formats/k32s.hpp"

namespace kube32 {

class SnapshotReader {
  public:
    // `expect` may be nullptr: then any well-formed snapshot is taken.
    SnapshotReader(SnapshotSink &sink, const SnapshotExpectation *expect, const SnapshotLimits &most = {});

    // Takes the next piece of the stream, which may be empty. An Error of kind refused has the contract's
    // text; after one, each call repeats it.
    Error feed(Bytes piece);
    // The stream has ended: no error when the whole snapshot was there and its trailer matched.
    Error finish();

    bool complete() const { return state_ == State::nothing; }
    const Digest &trailer() const { return trailer_; }
    size_t largest_buffer() const { return largest_buffer_; }

  private:
    enum class State : uint8_t { header, section_header, memory, small, unknown, trailer, nothing };

    size_t step(Bytes rest);
    size_t gather(Bytes rest, size_t size);
    void refuse(Error error);
    size_t read_header(Bytes rest);
    void check_header(const SnapshotHeader &header);
    void next_section();
    void check_missing();
    size_t read_section_header(Bytes rest);
    void begin_section(uint16_t type, uint32_t length);
    uint64_t largest(k32s::Section section) const;
    void check_own(uint16_t type, uint32_t length);
    void check_length(k32s::Section section, std::string_view name, uint32_t length);
    size_t read_memory(Bytes rest);
    size_t read_unknown(Bytes rest);
    size_t read_small(Bytes rest);
    size_t read_trailer(Bytes rest);
    void end_section(Bytes content);
    void read_globals(Bytes content);
    void read_table(Bytes content);
    void read_channels(Bytes content);
    void read_events(Bytes content);
    bool take(Bytes &content, size_t size, std::string_view name, size_t whole, Bytes &taken);
    bool take_text(Bytes &content, uint64_t most, std::string_view name, size_t whole,
                   std::string_view &text);
    void too_many(std::string_view name, std::string found, std::string_view unit, uint64_t limit);
    bool restorable(uint64_t function) const {
        return function == k32s::null_funcref || expect_ == nullptr || expect_->has_function(function);
    }

    SnapshotSink &sink_;
    const SnapshotExpectation *expect_;
    SnapshotLimits most_;
    Sha256 hash_;
    State state_ = State::header;
    Array<uint8_t> partial_;
    SnapshotHeader header_;
    Digest trailer_{};
    uint16_t type_ = 0;
    uint32_t length_ = 0;
    uint32_t left_ = 0;
    uint32_t sections_ = 0;
    uint32_t seen_ = 0; // a bit for each known type
    uint64_t position_ = 0;
    Array<uint32_t> tables_; // their indexes
    size_t largest_buffer_ = 0;
    ErrorKind refused_ = ErrorKind::none;
    ErrorCause cause_ = ErrorCause::none;
    std::string refusal_;
};

} // namespace kube32
