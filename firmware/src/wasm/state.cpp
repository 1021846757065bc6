// Capture and restore.
#include "kube32/wasm/state.hpp"

#include "kube32/base/pod_pool.hpp"
#include "kube32/generated/messages.hpp"

#include <algorithm>

namespace kube32::wasm {

StateSource::StateSource(Instance &instance, const Carried &carried)
    : instance_(instance), carried_(carried) {
    const Module &module = instance.module();
    for (uint32_t i = 0; i < module.globals.size(); i++) {
        if (module.globals[i].is_mutable) {
            whole_ = whole_ && mutable_.push(i);
        }
    }
}

SnapshotHeader StateSource::header() const {
    SnapshotHeader header;
    header.image_sha256 = instance_.module().digest;
    header.memory_bytes = instance_.memory().size;
    header.memory_pages = instance_.memory_pages();
    header.pod_time_ms = carried_.pod_time_ms();
    header.unix_time_ms = carried_.unix_time_ms();
    return header;
}

Bytes StateSource::memory() const {
    const PodMemory memory = instance_.memory();
    return {memory.bytes, memory.size};
}

SnapshotGlobal StateSource::global(uint32_t place) const {
    const uint32_t index = mutable_[place];
    const uint8_t type = instance_.module().globals[index].type;
    const uint64_t bits = instance_.global_bits(index);
    return {index, type, is_wide(type) ? bits : uint32_t(bits)};
}

StateExpectation::StateExpectation(const Instance &instance) {
    const Module &module = instance.module();
    for (uint32_t i = 0; i < module.globals.size(); i++) {
        if (module.globals[i].is_mutable) {
            whole_ = whole_ && globals_.push({i, module.globals[i].type});
        }
    }
    for (const Limits &table : module.tables) {
        whole_ = whole_ && tables_.push({table.minimum, table.maximum});
    }
    expectation_.image_sha256 = module.digest;
    expectation_.memory_limit_bytes = instance.plan().limit_bytes;
    expectation_.memory_minimum_pages = module.memory.minimum;
    expectation_.memory_maximum_pages = module.memory.maximum;
    expectation_.mutable_globals = globals_;
    expectation_.tables = tables_;
    expectation_.function_count = uint32_t(module.function_types.size());
    expectation_.restorable = module.escaping;
}

Error StateSink::header(const SnapshotHeader &header) {
    const uint32_t pages = std::max(header.memory_pages, instance_.memory_pages());
    if (!instance_.resize_memory(pages, header.memory_bytes)) {
        if (uint64_t(pages) * page_bytes <= instance_.most_bytes()) {
            return Error::of(ErrorKind::memory, text::statuses::no_memory_piece,
                             uint64_t(kube32::memory::largest_for_pod()), header.memory_bytes);
        }
        // A pod below one page has its page whatever its module's maximum is; here the maximum counts.
        return Error::of(ErrorKind::refused, text::refusals::memory_maximum, header.memory_pages,
                         instance_.module().memory.maximum.value_or(65536));
    }
    carried_.set_times(header.pod_time_ms, header.unix_time_ms);
    return {};
}

void StateSink::memory(uint32_t offset, Bytes piece) {
    std::memcpy(instance_.memory().bytes + offset, piece.data(), piece.size());
}

Error StateSink::table(uint32_t index, Bytes entries) {
    const auto size = uint32_t(entries.size() / 4);
    if (!instance_.resize_table(index, size)) {
        return Error(ErrorKind::memory, "no memory left for a table");
    }
    for (uint32_t entry = 0; entry < size; entry++) {
        instance_.set_table_entry(index, entry, load_le<uint32_t>(entries.data() + 4 * size_t(entry)));
    }
    return {};
}

Error Carried::begin_section(uint16_t type) {
    return sections_.push({type, contents_.size(), 0})
               ? Error()
               : Error(ErrorKind::memory, "no memory left for the snapshot");
}

Error Carried::add_to_section(Bytes piece) {
    if (!contents_.append(piece.data(), piece.size())) {
        return Error(ErrorKind::memory, "no memory left for the snapshot");
    }
    sections_.back().size += piece.size();
    return {};
}

Error Carried::put_section(uint16_t type, Bytes content) {
    const Array<Section> before = std::move(sections_);
    const Array<uint8_t> contents = std::move(contents_);
    bool is_put = false;
    Error error;
    const auto put = [&](uint16_t next, Bytes bytes) {
        error = error ? std::move(error) : begin_section(next);
        error = error ? std::move(error) : add_to_section(bytes);
    };
    for (const Section &section : before) {
        if (!is_put && section.type >= type) {
            put(type, content);
            is_put = true;
        }
        if (section.type != type) {
            put(section.type, {contents.data() + section.first, section.size});
        }
    }
    if (!is_put) {
        put(type, content);
    }
    return error;
}

void Carried::drop_section(uint16_t type) {
    size_t kept = 0;
    size_t end = 0;
    for (Section section : sections_) {
        if (section.type != type) {
            if (section.size != 0) { // the buffer is null if all sections are empty
                std::memmove(contents_.data() + end, contents_.data() + section.first, section.size);
            }
            section.first = end;
            end += section.size;
            sections_[kept++] = section;
        }
    }
    sections_.truncate(kept);
    contents_.truncate(end);
    if (end == 0) {
        contents_ = {};
    }
    contents_.shrink();
}

// POD tells how the pod was when it was saved; whoever saves it the next time writes that anew.
Error StateSink::section(uint16_t type, uint64_t, uint32_t length) {
    in_files_ = files_ != nullptr && type == static_cast<uint16_t>(k32s::Own::FILES);
    if (in_files_) {
        files_->begin(length);
        return {};
    }
    keeps_ = snapshot_section_name(type).empty() && type != static_cast<uint16_t>(k32s::Own::POD);
    return keeps_ ? carried_.begin_section(type) : Error();
}

Error StateSink::unknown(Bytes piece) {
    if (in_files_) {
        return files_->read(piece);
    }
    return keeps_ ? carried_.add_to_section(piece) : Error();
}

} // namespace kube32::wasm
