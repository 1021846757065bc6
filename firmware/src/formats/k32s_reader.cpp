// The states of the snapshot reader, in the order in which a stream goes through them.
#include "kube32/formats/k32s_reader.hpp"

#include "kube32/generated/messages.hpp"

#include <algorithm>

namespace kube32 {

namespace refusals = text::refusals;
using k32s::Section;

namespace {

constexpr uint32_t bit_of(Section section) {
    return 1u << static_cast<unsigned>(section);
}

bool is_known(uint16_t type) {
    return !snapshot_section_name(type).empty();
}

} // namespace

std::string_view snapshot_section_name(uint16_t type) {
    for (const auto &entry : k32s::section_names) {
        if (static_cast<uint16_t>(entry.type) == type) {
            return entry.name;
        }
    }
    return {};
}

SnapshotReader::SnapshotReader(SnapshotSink &sink, const SnapshotExpectation *expect,
                               const SnapshotLimits &most)
    : sink_(sink), expect_(expect), most_(most) {}

Error SnapshotReader::feed(Bytes piece) {
    size_t at = 0;
    while (at < piece.size() && refused_ == ErrorKind::none && state_ < State::trailer) {
        const size_t taken = step(piece.subspan(at));
        at += taken;
        position_ += taken;
    }
    if (refused_ == ErrorKind::none) {
        hash_.update(piece.first(at));
    }
    while (at < piece.size() && refused_ == ErrorKind::none) {
        const size_t taken = step(piece.subspan(at));
        at += taken;
        position_ += taken;
    }
    return refused_ == ErrorKind::none ? Error() : Error(refused_, refusal_).with_cause(cause_);
}

Error SnapshotReader::finish() {
    if (refused_ == ErrorKind::none && !complete()) {
        refuse(Error::of(ErrorKind::refused, refusals::truncated));
    }
    return refused_ == ErrorKind::none ? Error() : Error(refused_, refusal_).with_cause(cause_);
}

void SnapshotReader::refuse(Error error) {
    if (refused_ == ErrorKind::none) {
        refused_ = error.kind();
        cause_ = error.cause();
        refusal_ = std::string(error.text());
    }
}

size_t SnapshotReader::step(Bytes rest) {
    switch (state_) {
    case State::header:
        return read_header(rest);
    case State::section_header:
        return read_section_header(rest);
    case State::memory:
        return read_memory(rest);
    case State::small:
        return read_small(rest);
    case State::unknown:
        return read_unknown(rest);
    case State::trailer:
        return read_trailer(rest);
    default:
        refuse(Error::of(ErrorKind::refused, refusals::trailing, rest.size()));
        return rest.size();
    }
}

size_t SnapshotReader::gather(Bytes rest, size_t size) {
    const size_t taken = std::min(size - partial_.size(), rest.size());
    if (!partial_.append(rest.data(), taken)) {
        refuse(Error(ErrorKind::memory, "no memory left for the snapshot"));
    }
    largest_buffer_ = std::max(largest_buffer_, partial_.size());
    return taken;
}

size_t SnapshotReader::read_header(Bytes rest) {
    const size_t taken = gather(rest, k32s::header::bytes);
    const size_t there = partial_.size();
    const std::string_view start = as_text(partial_);
    if (start.substr(0, 4) != k32s::magic.substr(0, std::min<size_t>(4, there))) {
        refuse(Error::of(ErrorKind::refused, refusals::magic));
        return taken;
    }
    const uint8_t *raw = partial_.data();
    if (there >= 6 && load_le<uint16_t>(raw + k32s::header::version) != k32s::version) {
        refuse(Error::of(ErrorKind::refused, refusals::version,
                         unsigned(load_le<uint16_t>(raw + k32s::header::version)), unsigned(k32s::version)));
        return taken;
    }
    if (there >= 8 && load_le<uint16_t>(raw + k32s::header::flags) != k32s::flags) {
        refuse(Error::of(ErrorKind::refused, refusals::flags,
                         unsigned(load_le<uint16_t>(raw + k32s::header::flags))));
        return taken;
    }
    if (there < k32s::header::bytes) {
        return taken;
    }
    std::copy_n(raw + k32s::header::image_sha256, header_.image_sha256.size(), header_.image_sha256.begin());
    header_.memory_bytes = load_le<uint32_t>(raw + k32s::header::memory_bytes);
    header_.memory_pages = load_le<uint32_t>(raw + k32s::header::memory_pages);
    header_.pod_time_ms = load_le<uint64_t>(raw + k32s::header::pod_time_ms);
    header_.unix_time_ms = load_le<uint64_t>(raw + k32s::header::unix_time_ms);
    header_.section_count = load_le<uint32_t>(raw + k32s::header::section_count);
    partial_.clear();
    check_header(header_);
    if (refused_ == ErrorKind::none) {
        if (Error error = sink_.header(header_)) {
            refuse(std::move(error));
        }
    }
    if (refused_ == ErrorKind::none) {
        next_section();
    }
    return taken;
}

void SnapshotReader::check_header(const SnapshotHeader &header) {
    const uint32_t found = header.memory_bytes;
    const uint32_t pages = header.memory_pages;
    if (expect_ != nullptr && header.image_sha256 != expect_->image_sha256) {
        return refuse(Error::of(ErrorKind::refused, refusals::image, hex(header.image_sha256),
                                hex(expect_->image_sha256)));
    }
    if (expect_ != nullptr && found > expect_->memory_limit_bytes) {
        return refuse(
            Error::of(ErrorKind::refused, refusals::memory_limit, expect_->memory_limit_bytes, found)
                .with_cause(ErrorCause::memory_limit));
    }
    const bool part_of_page = pages == 1 && found < k32s::page_bytes;
    if (uint64_t(pages) * k32s::page_bytes != found && !part_of_page) {
        return refuse(Error::of(ErrorKind::refused, refusals::memory_shape, found, pages));
    }
    if (header.section_count > most_.sections) {
        return refuse(
            Error::of(ErrorKind::refused, refusals::section_count, header.section_count, most_.sections));
    }
    if (expect_ == nullptr) {
        return;
    }
    if (pages < expect_->memory_minimum_pages) {
        return refuse(Error::of(ErrorKind::refused, refusals::memory_minimum, found,
                                uint64_t(expect_->memory_minimum_pages) * k32s::page_bytes));
    }
    if (expect_->memory_maximum_pages && pages > *expect_->memory_maximum_pages && !part_of_page) {
        refuse(
            Error::of(ErrorKind::refused, refusals::memory_maximum, pages, *expect_->memory_maximum_pages));
    }
}

void SnapshotReader::next_section() {
    if (sections_ < header_.section_count) {
        state_ = State::section_header;
        return;
    }
    check_missing();
    state_ = State::trailer;
}

void SnapshotReader::check_missing() {
    if (!(seen_ & bit_of(Section::MEMORY))) {
        return refuse(Error::of(ErrorKind::refused, refusals::memory_missing));
    }
    if (expect_ == nullptr) {
        return;
    }
    if (!expect_->mutable_globals.empty() && !(seen_ & bit_of(Section::GLOBALS))) {
        return refuse(
            Error::of(ErrorKind::refused, refusals::globals_missing, expect_->mutable_globals.size()));
    }
    for (uint32_t index = 0; index < expect_->tables.size(); index++) {
        if (std::find(tables_.begin(), tables_.end(), index) == tables_.end()) {
            return refuse(Error::of(ErrorKind::refused, refusals::table_missing, index));
        }
    }
}

size_t SnapshotReader::read_section_header(Bytes rest) {
    const size_t taken = gather(rest, k32s::section_header::bytes);
    if (partial_.size() < k32s::section_header::bytes) {
        return taken;
    }
    const auto type = load_le<uint16_t>(partial_.data() + k32s::section_header::type);
    const auto length = load_le<uint32_t>(partial_.data() + k32s::section_header::length);
    partial_.clear();
    begin_section(type, length);
    if (refused_ == ErrorKind::none) {
        sections_++;
        if (Error error = sink_.section(type, position_ + taken - k32s::section_header::bytes, length)) {
            refuse(std::move(error));
        } else if (length == 0) {
            end_section({});
        }
    }
    return taken;
}

void SnapshotReader::begin_section(uint16_t type, uint32_t length) {
    type_ = type;
    length_ = left_ = length;
    if (!is_known(type)) {
        state_ = State::unknown;
        return check_own(type, length);
    }
    const auto section = static_cast<Section>(type);
    const std::string_view name = snapshot_section_name(type);
    if ((seen_ & bit_of(section)) && section != Section::TABLE) {
        return refuse(Error::of(ErrorKind::refused, refusals::duplicate_section, name));
    }
    seen_ |= bit_of(section);
    if (section == Section::MEMORY) {
        if (length != header_.memory_bytes) {
            return refuse(
                Error::of(ErrorKind::refused, refusals::memory_section, length, header_.memory_bytes));
        }
        state_ = State::memory;
        return;
    }
    if (section == Section::TABLE && tables_.size() >= most_.tables) {
        std::string found("more than ");
        Field(most_.tables).append_to(found);
        return too_many(name, std::move(found), "tables", most_.tables);
    }
    check_length(section, name, length);
    state_ = State::small;
}

void SnapshotReader::check_own(uint16_t type, uint32_t length) {
    for (const auto &entry : k32s::own_names) {
        const uint64_t most = entry.type == k32s::Own::FILES    ? most_.files_bytes
                              : entry.type == k32s::Own::CONFIG ? most_.config_bytes
                              : entry.type == k32s::Own::POD    ? most_.pod_bytes
                                                                : most_.small_section_bytes;
        if (static_cast<uint16_t>(entry.type) == type && length > most) {
            std::string found;
            Field(length).append_to(found);
            return too_many(entry.name, std::move(found), "bytes", most);
        }
    }
}

uint64_t SnapshotReader::largest(Section section) const {
    const uint64_t bound = most_.small_section_bytes;
    switch (section) {
    case Section::TABLE:
        return std::min(bound, k32s::table_header::bytes + 4 * most_.table_elements);
    case Section::CHANNELS:
        return std::min(bound, most_.channels * (4 + 2 + most_.channel_name_bytes));
    case Section::EVENTS:
        return std::min(bound, most_.held_events * (2 + most_.topic_bytes + 4 + most_.payload_bytes));
    default:
        return bound;
    }
}

void SnapshotReader::check_length(Section section, std::string_view name, uint32_t length) {
    const bool whole = length % k32s::global_entry::bytes == 0;
    if (section == Section::GLOBALS && expect_ != nullptr && whole) {
        const uint32_t found = length / k32s::global_entry::bytes;
        if (found != expect_->mutable_globals.size()) {
            return refuse(Error::of(ErrorKind::refused, refusals::globals_count, found,
                                    expect_->mutable_globals.size()));
        }
    }
    if (length > largest(section)) {
        std::string found;
        Field(length).append_to(found);
        return too_many(name, std::move(found), "bytes", largest(section));
    }
    if ((section == Section::GLOBALS && !whole) ||
        (section == Section::TABLE && (length < k32s::table_header::bytes || length % 4 != 0))) {
        refuse(Error::of(ErrorKind::refused, refusals::section_length, name, length));
    }
}

void SnapshotReader::too_many(std::string_view name, std::string found, std::string_view unit,
                              uint64_t limit) {
    refuse(Error::of(ErrorKind::refused, refusals::section_limit, name, found, unit, limit)
               .with_cause(ErrorCause::node_limit));
}

size_t SnapshotReader::read_unknown(Bytes rest) {
    const auto taken = uint32_t(std::min<size_t>(left_, rest.size()));
    if (Error error = sink_.unknown(rest.first(taken))) {
        refuse(std::move(error));
        return taken;
    }
    left_ -= taken;
    if (left_ == 0) {
        end_section({});
    }
    return taken;
}

size_t SnapshotReader::read_memory(Bytes rest) {
    const auto taken = uint32_t(std::min<size_t>(left_, rest.size()));
    sink_.memory(length_ - left_, rest.first(taken));
    left_ -= taken;
    if (left_ == 0) {
        end_section({});
    }
    return taken;
}

size_t SnapshotReader::read_small(Bytes rest) {
    if (partial_.empty() && rest.size() >= length_) {
        end_section(rest.first(length_));
        return length_;
    }
    const size_t taken = gather(rest, length_);
    if (partial_.size() == length_ && refused_ == ErrorKind::none) {
        Array<uint8_t> content = std::move(partial_);
        partial_ = Array<uint8_t>();
        end_section(content);
    }
    return taken;
}

void SnapshotReader::end_section(Bytes content) {
    switch (static_cast<Section>(type_)) {
    case Section::GLOBALS:
        read_globals(content);
        break;
    case Section::TABLE:
        read_table(content);
        break;
    case Section::CHANNELS:
        read_channels(content);
        break;
    case Section::EVENTS:
        read_events(content);
        break;
    default:
        break;
    }
    if (refused_ == ErrorKind::none) {
        next_section();
    }
}

size_t SnapshotReader::read_trailer(Bytes rest) {
    const size_t taken = gather(rest, k32s::trailer_bytes);
    if (partial_.size() == k32s::trailer_bytes) {
        std::copy(partial_.begin(), partial_.end(), trailer_.begin());
        partial_.clear();
        const std::optional<Digest> digest = hash_.finish();
        if (!digest) {
            refuse(Error(ErrorKind::io, hash_failed));
        } else if (trailer_ != *digest) {
            refuse(Error::of(ErrorKind::refused, refusals::trailer));
        }
        state_ = State::nothing;
    }
    return taken;
}

} // namespace kube32
