// Commits of a FlashLog: how they are laid out, written and noted.
#include "kube32/storage/flash_log.hpp"

#include "kube32/formats/k32l_scan.hpp"

#include <algorithm>

namespace kube32 {

using namespace k32l;

namespace {

std::string sentence(uint64_t first, const char *between, uint64_t second, const char *after) {
    std::string text;
    Field(first).append_to(text);
    text += between;
    Field(second).append_to(text);
    return text + after;
}

uint64_t size_of(const LogChange &change) {
    return stored_bytes(change.key.size(), change.value ? change.value->size() : 0);
}

} // namespace

FlashLog::FlashLog(Flash &flash, const FlashLogOptions &options)
    : flash_(&flash), geometry_(flash.geometry()), room_(geometry_, options.record_bytes),
      capacity_(options.live_bytes), block_(options.revision_block), rescue_(options.rescue) {}

Result<FlashLog> FlashLog::open(Flash &flash, const FlashLogOptions &options) {
    Result<FlashLog> made(FlashLog(flash, options));
    if (Error error = made->start()) {
        return error;
    }
    return made;
}

Error FlashLog::start() {
    if (capacity_ > room_.capacity) {
        return Error(ErrorKind::argument,
                     sentence(capacity_, " live bytes exceed the journal's limit of ", room_.capacity, ""));
    }
    Result<Recovered> found = recover(*flash_, room_, block_);
    if (!found) {
        return found.take_error();
    }
    const uint64_t next_start = found->next_start;
    report_ = std::move(found->report);
    next_revision_ = found->next_revision;
    go_on(std::move(*found));
    recovered_ = keys_.between(0, ~uint64_t(0));
    return end_boot(next_start);
}

// A first commit, behind the fence: once it is there, nobody can doubt that the fence was whole. It brings
// nothing that could come and go, so it may stand in the fence's sector. Others may not.
Error FlashLog::end_boot(uint64_t start) {
    const uint64_t after = std::exchange(at_, start);
    Batch batch = new_batch();
    place_mark(batch, reserved_);
    Error error = write(batch);
    at_ = std::max(after, at_);
    return error;
}

Error FlashLog::commit(std::span<const LogWrite> writes, uint64_t reserve) {
    std::vector<LogChange> changes;
    changes.reserve(writes.size());
    for (const LogWrite &write : writes) {
        changes.push_back({write.key, write.value, write.revision});
    }
    return commit(changes, reserve);
}

Error FlashLog::commit(std::span<const LogChange> changes, uint64_t reserve) {
    if (!failure_.empty()) {
        return Error(ErrorKind::io, failure_);
    }
    uint64_t total = 0;
    if (Error error = check(changes, total)) {
        return error;
    }
    for (const LogChange &change : changes) {
        accepted_bytes_ += change.key.size() + (change.value ? change.value->size() : 0);
    }
    const uint64_t mark = reserve > reserved_ ? reserve : 0;
    if (total > room_.batch_bytes) {
        return fail(append_in_parts(changes, mark));
    }
    return changes.empty() && mark == 0 ? Error() : fail(append(changes, mark));
}

// Remembers that the flash has failed.
Error FlashLog::fail(Error error) {
    if (error.kind() == ErrorKind::io) {
        failure_ = std::string(error.text());
    }
    return error;
}

// Whether there is room for changes; `total`: what they take.
Error FlashLog::check(std::span<const LogChange> changes, uint64_t &total) const {
    int64_t grown = 0;
    for (const LogChange &change : changes) {
        const uint64_t size = size_of(change);
        if (size > room_.record_bytes || change.key.size() > 0xFFFF) {
            std::string text("a record of ");
            return Error(ErrorKind::argument,
                         text + sentence(size, " bytes exceeds the limit of ", room_.record_bytes, ""));
        }
        total += size;
        grown += (change.value ? int64_t(size) : 0) - int64_t(live_size(change.key));
    }
    return grown > 0 && live_bytes_ + uint64_t(grown) > capacity_
               ? Error(ErrorKind::full, sentence(live_bytes_ + uint64_t(grown),
                                                 " live bytes would exceed the capacity of ", capacity_, ""))
               : Error();
}

// In commits of a bounded size; what frees room goes first.
Error FlashLog::append_in_parts(std::span<const LogChange> changes, uint64_t reserve) {
    std::vector<LogChange> ordered(changes.begin(), changes.end());
    std::stable_sort(ordered.begin(), ordered.end(), [this](const LogChange &a, const LogChange &b) {
        const auto growth = [this](const LogChange &c) {
            return (c.value ? int64_t(size_of(c)) : 0) - int64_t(live_size(c.key));
        };
        return growth(a) < growth(b);
    });
    Error error;
    for (size_t begin = 0; begin < ordered.size() && !error;) {
        size_t end = begin;
        uint64_t size = 0;
        while (end < ordered.size() && (end == begin || size + size_of(ordered[end]) <= room_.batch_bytes)) {
            size += size_of(ordered[end++]);
        }
        error = append(std::span(ordered).subspan(begin, end - begin), end == ordered.size() ? reserve : 0);
        begin = end;
    }
    return error;
}

// One commit; before it as many that only reclaim as are needed to make room.
Error FlashLog::append(std::span<const LogChange> changes, uint64_t reserve) {
    for (uint32_t round = 0; round < 4 * geometry_.sectors; round++) {
        for (const bool pace : {true, false}) {
            const Batch next = batch(changes, reserve, pace);
            if (fits(next)) {
                return write(next);
            }
        }
        bool made = false;
        Error error = make_room(made);
        if (!error && !made) {
            error = compact();
        }
        if (error) {
            return error;
        }
    }
    return Error(ErrorKind::full, "no journal sector could be reclaimed");
}

FlashLog::Batch FlashLog::new_batch() {
    while (tail_ < head_ && is_dead(tail_)) {
        tail_++;
    }
    return Batch{Placement(geometry_, at_), tail_, tail_};
}

// The layout of a commit, with some reclaiming if `pace`.
FlashLog::Batch FlashLog::batch(std::span<const LogChange> changes, uint64_t reserve, bool pace) {
    Batch next = new_batch();
    next.changes = changes;
    if (pace) {
        uint64_t bytes = 0;
        for (const LogChange &change : changes) {
            bytes += change.key.size() + (change.value ? change.value->size() : 0);
        }
        reclaim_some(next, bytes);
    }
    for (uint32_t which = 0; which < changes.size(); which++) {
        const LogChange &change = changes[which];
        place(next, {Item::Kind::change, which, 0}, change.key.size(),
              change.value ? change.value->size() : 0);
    }
    if (reserve != 0) {
        place_mark(next, reserve);
    }
    return next;
}

void FlashLog::place(Batch &batch, Item item, uint64_t key_bytes, uint64_t value_bytes) {
    Record record;
    record.key_bytes = uint16_t(key_bytes);
    record.value_bytes = uint32_t(value_bytes);
    batch.placement.add(record);
    item.address = record.address;
    batch.items.push_back(item);
    if (item.kind != Item::Kind::mark) {
        batch.largest = std::max(batch.largest, record.stored());
    }
}

void FlashLog::place_mark(Batch &batch, uint64_t revision) {
    place(batch, {Item::Kind::mark, 0, revision}, 0, mark::bytes);
}

// Whether a commit (and a record of `further` bytes in it) leaves room for a recovery that has to write it
// all again, and `reserve` sectors.
bool FlashLog::leaves(const Batch &batch, int64_t reserve, uint64_t further) const {
    const Placement::Extent extent = batch.placement.extent(further);
    return extent.opened + RingRoom::committing(extent.touched) + reserve <= free_sectors();
}

// Whether a commit leaves what it must, and the largest record can still be moved afterwards.
bool FlashLog::fits(const Batch &batch) const {
    const uint64_t largest =
        std::max<uint64_t>({largest_span() * geometry_.room(), batch.largest, uint64_t(1)});
    const int64_t opened = batch.placement.extent().opened;
    return leaves(batch, room_.reserve) &&
           opened + room_.moving(largest) + room_.reserve / 2 <= free_sectors();
}

// Programs and syncs a commit, then takes note of it.
Error FlashLog::write(const Batch &batch) {
    LogWriter writer(*flash_, at_, erased_until_);
    Error error;
    for (size_t number = 0; number < batch.items.size() && !error; number++) {
        error = write_item(writer, batch, number);
    }
    error = error ? std::move(error) : writer.sync();
    programmed_bytes_ += writer.programmed_bytes();
    opened_ += writer.opened();
    if (error) {
        return error;
    }
    head_ = writer.head();
    at_ = batch.placement.next_start();
    prior_tail_ = std::exchange(stated_tail_, batch.stated);
    if (guard_ == nullptr) {
        note(batch);
    } else {
        const Guard guard(*guard_);
        note(batch);
    }
    tail_ = batch.tail;
    return {};
}

Error FlashLog::write_item(LogWriter &writer, const Batch &batch, size_t number) const {
    const Item &item = batch.items[number];
    const bool is_last = number + 1 == batch.items.size();
    const uint64_t following = is_last ? batch.placement.next_start() : batch.items[number + 1].address;
    Record record;
    record.address = item.address;
    record.flags = number == 0 ? flag_begins : 0;
    record.run = uint32_t(int64_t(item.address / geometry_.sector_bytes) - tail_);
    if (item.kind == Item::Kind::moved) {
        const Record old = image().record(item.from);
        record.key_bytes = old.key_bytes;
        record.value_bytes = old.value_bytes;
        record.revision = old.revision;
        return writer.write(record, Body(image(), old), following);
    }
    Bytes key;
    Bytes value;
    if (item.kind == Item::Kind::mark) {
        record.type = RecordType::RevisionMark;
        record.revision = next_revision_;
        value = {reinterpret_cast<const uint8_t *>(&item.from), mark::bytes};
    } else if (item.kind == Item::Kind::rescued) {
        const LogWrite &write = batch.rescued[item.which];
        record.revision = write.revision;
        key = as_bytes(write.key);
        value = as_bytes(*write.value);
    } else {
        const LogChange &change = batch.changes[item.which];
        record.type = change.value ? RecordType::Put : RecordType::Delete;
        record.revision = change.revision;
        key = as_bytes(change.key);
        value = change.value ? as_bytes(*change.value) : Bytes();
    }
    record.key_bytes = uint16_t(key.size());
    record.value_bytes = uint32_t(value.size());
    return writer.write(record, Body(key, value), following);
}

} // namespace kube32
