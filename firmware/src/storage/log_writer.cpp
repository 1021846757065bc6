// From records to program operations.
#include "kube32/storage/log_writer.hpp"

#include "kube32/formats/crc32.hpp"

#include <algorithm>

namespace kube32 {

using namespace k32l;

LogWriter::LogWriter(Flash &flash, uint64_t start, uint64_t erased_until)
    : flash_(flash), size_(flash.geometry().sector_bytes), erased_until_(erased_until),
      open_(int64_t(start / size_) - (start % size_ == 0 ? 1 : 0)), from_(start), at_(start) {}

Error LogWriter::write(Record &record, const Body &body, uint64_t following) {
    static constexpr uint8_t padding[alignment] = {blank, blank, blank, blank};
    const auto sequence = int64_t(record.address / size_);
    uint8_t header[record_header::bytes];
    write_record_header(header, uint32_t(sequence), record, body);
    if (sequence != open_) {
        if (Error error = open(sequence, record.address)) {
            return error;
        }
    }
    if (Error error = put(header, following)) {
        return error;
    }
    // What comes from flash may read otherwise than a moment ago, when its CRC was made.
    uint8_t raw[4];
    store_le<uint32_t>(raw, uint32_t(sequence));
    crc_ = crc32({header, record_header::crc}, crc32(raw));
    for (uint64_t at = 0; at < body.size();) {
        const Bytes part = body.part(at, body.size());
        if (Error error = put(part, following)) {
            return error;
        }
        at += part.size();
    }
    if (crc_ != record.crc) {
        return Error(ErrorKind::io, "repeated flash reads returned different data");
    }
    return put({padding, size_t(-at_ % alignment)}, following);
}

Error LogWriter::sync() {
    Error error = program();
    return error ? std::move(error) : flash_.sync();
}

// Begins a sector; the next record that begins at `following` may be its first one.
Error LogWriter::open(int64_t sequence, uint64_t following) {
    if (Error error = program()) {
        return error;
    }
    const uint64_t start = uint64_t(sequence) * size_;
    if (uint64_t(sequence) >= erased_until_) {
        if (Error error = flash_.erase(uint32_t(uint64_t(sequence) % flash_.geometry().sectors))) {
            return error;
        }
    }
    write_sector_header(flash_.buffer().data(), uint32_t(sequence),
                        following / size_ == uint64_t(sequence) ? uint16_t(following % size_) : no_record);
    open_ = sequence;
    opened_++;
    from_ = start;
    at_ = start + header_bytes;
    return {};
}

Error LogWriter::put(Bytes data, uint64_t following) {
    const MutableBytes buffer = flash_.buffer();
    while (!data.empty()) {
        if (int64_t(at_ / size_) != open_) {
            if (Error error = open(int64_t(at_ / size_), following)) {
                return error;
            }
        }
        // Pieces end where pages do, or a page would be programmed twice.
        const uint64_t end = std::min((at_ / buffer.size() + 1) * buffer.size(), (at_ / size_ + 1) * size_);
        const size_t taken = std::min<uint64_t>(data.size(), end - at_);
        uint8_t *into = buffer.data() + (at_ - from_);
        std::copy_n(data.begin(), taken, into);
        crc_ = crc32({into, taken}, crc_);
        at_ += taken;
        data = data.subspan(taken);
        if (at_ == end) {
            if (Error error = program()) {
                return error;
            }
        }
    }
    return {};
}

// What is in the buffer.
Error LogWriter::program() {
    if (at_ == from_) {
        return {};
    }
    const size_t size = at_ - from_;
    programmed_ += size;
    Error error = flash_.program(from_ % flash_.geometry().size(), flash_.buffer().first(size));
    from_ = at_;
    return error;
}

} // namespace kube32
