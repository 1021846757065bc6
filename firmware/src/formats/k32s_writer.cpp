// The sections of a snapshot, one after the other, into a sink.
#include "kube32/formats/k32s_writer.hpp"

#include <algorithm>

namespace kube32 {

using k32s::Section;

namespace {

class Counting final : public ByteSink {
  public:
    bool write(Bytes piece) override {
        bytes += piece.size();
        return true;
    }
    uint64_t bytes = 0;
};

class Hashing final : public ByteSink {
  public:
    explicit Hashing(ByteSink *next) : next_(next) {}
    bool write(Bytes piece) override {
        hash.update(piece);
        return next_ == nullptr || next_->write(piece);
    }
    Sha256 hash;

  private:
    ByteSink *next_;
};

template <class T> bool put(ByteSink &sink, T value) {
    uint8_t raw[sizeof value];
    store_le<T>(raw, value);
    return sink.write(raw);
}

bool put_section(ByteSink &sink, uint16_t type, uint64_t length) {
    return put(sink, type) && put(sink, uint32_t(length));
}

bool put_section(ByteSink &sink, Section type, uint64_t length) {
    return put_section(sink, static_cast<uint16_t>(type), length);
}

bool put_text(ByteSink &sink, std::string_view text) {
    return put(sink, uint16_t(text.size())) && sink.write(as_bytes(text));
}

bool put_header(ByteSink &sink, const SnapshotHeader &header, uint32_t sections) {
    uint8_t raw[k32s::header::bytes];
    std::copy(k32s::magic.begin(), k32s::magic.end(), raw);
    store_le<uint16_t>(raw + k32s::header::version, k32s::version);
    store_le<uint16_t>(raw + k32s::header::flags, k32s::flags);
    std::copy(header.image_sha256.begin(), header.image_sha256.end(), raw + k32s::header::image_sha256);
    store_le<uint32_t>(raw + k32s::header::memory_bytes, header.memory_bytes);
    store_le<uint32_t>(raw + k32s::header::memory_pages, header.memory_pages);
    store_le<uint64_t>(raw + k32s::header::pod_time_ms, header.pod_time_ms);
    store_le<uint64_t>(raw + k32s::header::unix_time_ms, header.unix_time_ms);
    store_le<uint32_t>(raw + k32s::header::section_count, sections);
    return sink.write(raw);
}

bool put_globals(ByteSink &sink, const SnapshotSource &source) {
    const uint32_t count = source.globals();
    bool more =
        count == 0 || put_section(sink, Section::GLOBALS, uint64_t(count) * k32s::global_entry::bytes);
    for (uint32_t place = 0; place < count && more; place++) {
        const SnapshotGlobal global = source.global(place);
        uint8_t raw[k32s::global_entry::bytes];
        store_le<uint32_t>(raw + k32s::global_entry::index, global.index);
        raw[k32s::global_entry::value_type] = global.type;
        store_le<uint64_t>(raw + k32s::global_entry::bits, global.bits);
        more = sink.write(raw);
    }
    return more;
}

bool put_tables(ByteSink &sink, const SnapshotSource &source) {
    bool more = true;
    for (uint32_t place = 0; place < source.tables() && more; place++) {
        const std::span<const uint32_t> entries = source.table(place);
        more = put_section(sink, Section::TABLE, k32s::table_header::bytes + 4 * uint64_t(entries.size())) &&
               put(sink, source.table_index(place)) && put(sink, uint32_t(entries.size())) &&
               sink.write({reinterpret_cast<const uint8_t *>(entries.data()), entries.size_bytes()});
    }
    return more;
}

bool put_channels(ByteSink &sink, const SnapshotSource &source) {
    const uint32_t count = source.channels();
    uint64_t length = 0;
    for (uint32_t place = 0; place < count; place++) {
        length += 6 + source.channel_name(place).size();
    }
    bool more = count == 0 || put_section(sink, Section::CHANNELS, length);
    for (uint32_t place = 0; place < count && more; place++) {
        more = put(sink, source.channel_handle(place)) && put_text(sink, source.channel_name(place));
    }
    return more;
}

bool put_events(ByteSink &sink, const SnapshotSource &source) {
    const uint32_t count = source.events();
    uint64_t length = 0;
    for (uint32_t place = 0; place < count; place++) {
        length += 6 + source.event_topic(place).size() + source.event_payload(place).size();
    }
    bool more = count == 0 || put_section(sink, Section::EVENTS, length);
    for (uint32_t place = 0; place < count && more; place++) {
        const Bytes payload = source.event_payload(place);
        more = put_text(sink, source.event_topic(place)) && put(sink, uint32_t(payload.size())) &&
               sink.write(payload);
    }
    return more;
}

bool put_others(ByteSink &sink, const SnapshotSource &source) {
    bool more = true;
    for (uint32_t place = 0; place < source.others() && more; place++) {
        const Bytes content = source.other(place);
        const uint32_t parts = source.other_parts(place);
        uint64_t length = content.size();
        for (uint32_t part = 0; part < parts; part++) {
            length += source.other_part(place, part).size();
        }
        more = put_section(sink, source.other_type(place), length) && sink.write(content);
        for (uint32_t part = 0; part < parts && more; part++) {
            more = sink.write(source.other_part(place, part));
        }
    }
    return more;
}

} // namespace

bool SnapshotWriter::emit(ByteSink &sink) const {
    const SnapshotHeader header = source_.header();
    const Bytes memory = source_.memory();
    const uint32_t sections = 1 + (source_.globals() != 0) + source_.tables() + (source_.channels() != 0) +
                              (source_.events() != 0) + source_.others();
    return put_header(sink, header, sections) && put_section(sink, Section::MEMORY, memory.size()) &&
           sink.write(memory) && put_globals(sink, source_) && put_tables(sink, source_) &&
           put_channels(sink, source_) && put_events(sink, source_) && put_others(sink, source_);
}

uint64_t SnapshotWriter::length() const {
    Counting counting;
    emit(counting);
    return counting.bytes + k32s::trailer_bytes;
}

std::optional<Digest> SnapshotWriter::trailer() const {
    Hashing hashing(nullptr);
    emit(hashing);
    return hashing.hash.finish();
}

bool SnapshotWriter::write(ByteSink &sink) const {
    Hashing hashing(&sink);
    if (!emit(hashing)) {
        return false;
    }
    const std::optional<Digest> trailer = hashing.hash.finish();
    return trailer && sink.write(*trailer);
}

} // namespace kube32
