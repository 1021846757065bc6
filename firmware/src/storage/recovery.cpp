// Recovery of a log.
#include "kube32/storage/recovery.hpp"

#include "kube32/formats/k32l_resolve.hpp"
#include "kube32/storage/log_writer.hpp"

#include <algorithm>
#include <memory>

namespace kube32 {

using namespace k32l;

namespace {

// As many torn fences would have to read as erased, all at once, before one of them escapes a boot.
constexpr int blank_sectors = 4;
constexpr int64_t most_sectors = 0xFFFFFFFF;
constexpr uint64_t most_revision = ~uint64_t(0) >> 1;

// Whether the power failed while the very first sector was written.
bool never_begun(const Scan &found) {
    const Bytes rest = found.image.bytes.subspan(found.image.geometry.sector_bytes);
    return found.offsets.empty() && found.head <= 0 &&
           std::all_of(rest.begin(), rest.end(), [](uint8_t byte) { return byte == blank; });
}

std::string around(const char *before, uint64_t number, const char *after) {
    std::string text(before);
    Field(number).append_to(text);
    return text + after;
}

// What a recovery writes: copies of records, then the fence with its mark, which states `tail`.
struct Plan {
    std::deque<uint64_t> records;
    uint64_t fence; // the beginning of its sector
    Record mark;
    uint64_t next_start;
    int64_t tail;
};

class Recovery {
  public:
    Recovery(Flash &flash, const RingRoom &room, uint64_t block, int64_t stated_tail)
        : flash_(flash), room_(room), block_(block), stated_tail_(stated_tail), geometry_(flash.geometry()),
          scan_(scan(flash.image(), geometry_)), size_(geometry_.sector_bytes) {}

    Result<Recovered> run();

  private:
    Error look();
    uint64_t damaged_pages() const;
    uint64_t end_of_traces() const;
    Plan plan() const;
    Plan lay_out(std::deque<uint64_t> records, int64_t tail) const;
    Record copy(uint64_t address, Placement &placement) const;
    bool has_room(const Plan &plan, uint64_t spare = 0) const {
        return plan.mark.end / size_ + spare < bound_;
    }
    uint64_t log_end() const { return uint64_t(says_.last + 1) * size_; }
    Error erase_traces();
    Error write_copies(const Plan &plan, uint32_t &crc);
    Error write_fence(const Plan &plan, uint32_t copies_crc);
    Error end(LogWriter &writer);

    Flash &flash_;
    const RingRoom &room_;
    uint64_t block_;
    int64_t stated_tail_;
    Geometry geometry_;
    Scan scan_;
    uint64_t size_;
    Resolution says_;
    // No sector from here on may be opened: its slot holds one that counts, or may count after a cut.
    uint64_t bound_ = 0;
    Recovered recovered_;
};

Error Recovery::look() {
    const bool is_new = scan_.blank || never_begun(scan_);
    says_ = resolve(scan_);
    if (!is_new && says_.last < 0) {
        return Error(ErrorKind::refused, "it contains no complete K32L record, and is not blank");
    }
    if (says_.last + 2 * int64_t(geometry_.sectors) > most_sectors) {
        return Error(ErrorKind::refused,
                     around("sector ", uint64_t(says_.last), " has the highest possible sequence number"));
    }
    bound_ = uint64_t(std::max(says_.stable_tail, stated_tail_)) + geometry_.sectors;
    recovered_.report.is_new = is_new;
    recovered_.report.records = scan_.offsets.size();
    const uint64_t given = says_.next_revision;
    const uint64_t more = block_ * (damaged_pages() + 1);
    if (given > most_revision || more > most_revision - given) {
        return Error(ErrorKind::refused, around("it records the impossible revision ", given, ""));
    }
    recovered_.next_revision = given + block_ * damaged_pages();
    recovered_.reserved = recovered_.next_revision + block_;
    return {};
}

// How many marks may be lost: each commit has a page of its own.
uint64_t Recovery::damaged_pages() const {
    uint64_t pages = 0;
    for (const Fault &fault : says_.faults) {
        pages += (fault.end - fault.address + geometry_.page_bytes - 1) / geometry_.page_bytes;
    }
    return pages;
}

Result<Recovered> Recovery::run() {
    if (Error error = look()) {
        return error;
    }
    for (const Fault &fault : says_.faults) {
        recovered_.report.faults.push_back(scan_.line(fault));
    }
    for (const Fault &fault : says_.torn) {
        recovered_.report.torn.push_back(scan_.line(fault));
    }
    const Plan chosen = plan();
    if (!has_room(chosen)) {
        // So many boots in a row have been cut that what they say of the tail has to be believed.
        bound_ = uint64_t(says_.tail) + geometry_.sectors;
    }
    if (!has_room(chosen)) {
        return Error(ErrorKind::refused, "no free sector is left for recovery");
    }
    uint32_t copies_crc = 0;
    Error error = erase_traces();
    error = error ? std::move(error) : write_copies(chosen, copies_crc);
    error = error ? std::move(error) : write_fence(chosen, copies_crc);
    if (error) {
        return error;
    }
    recovered_.live = std::move(says_.live);
    recovered_.mark = chosen.mark.address;
    recovered_.next_start = chosen.next_start;
    recovered_.tail = chosen.tail;
    return std::move(recovered_);
}

// The first sector to which no boot before this one, that did not end, can have come. They open sectors one
// after the other, so none came past a sector that still has its older header. Where there is none, in the
// ring's first round or where sectors were erased ahead, a few that read as erased are the end. Torn fences
// are among the traces. They are erased first, or one could come to life in front of newer copies.
uint64_t Recovery::end_of_traces() const {
    auto sequence = uint64_t(scan_.head + 1);
    int blank_ones = 0;
    while (sequence < bound_ && !scan_.is_older(sequence) && blank_ones < blank_sectors) {
        blank_ones = scan_.is_blank(sequence) ? blank_ones + 1 : 0;
        sequence++;
    }
    return sequence;
}

Error Recovery::erase_traces() {
    recovered_.erased_until = end_of_traces();
    for (uint64_t sequence = recovered_.erased_until; sequence > uint64_t(says_.last + 1); sequence--) {
        if (Error error = flash_.erase(uint32_t((sequence - 1) % geometry_.sectors))) {
            return error;
        }
    }
    return {};
}

// The copies that are due; where free sectors are few, also those that free the tail's.
Plan Recovery::plan() const {
    const auto sectors = int64_t(geometry_.sectors);
    int64_t tail = says_.tail;
    Plan chosen = lay_out(says_.copies, tail);
    uint64_t largest = 1;
    says_.live.each(
        [&](const KeyIndex::Entry &entry) { largest = std::max<uint64_t>(largest, entry.stored); });
    const int64_t low = room_.moving(largest) + room_.reserve + 1;
    int64_t step = sectors;
    while (step != 0 && tail <= says_.last) {
        const int64_t missing = low - (tail + sectors - 1 - int64_t(chosen.mark.address / size_));
        if (missing <= 0) {
            break;
        }
        // Many at once where many are missing: each time all copies are laid out anew.
        step = std::min(step, std::max<int64_t>(1, missing / 4));
        const int64_t end = std::min(tail + step, says_.last + 1);
        std::deque<uint64_t> with_more = chosen.records;
        for (const auto &entry : says_.live.between(uint64_t(tail) * size_, uint64_t(end) * size_)) {
            if (!std::binary_search(says_.copies.begin(), says_.copies.end(), entry.address)) {
                with_more.push_back(entry.address);
            }
        }
        Plan further = lay_out(std::move(with_more), end);
        // One for the fence of the next boot.
        if (has_room(further, 1)) {
            chosen = std::move(further);
            tail = end;
        } else {
            step /= 2;
        }
    }
    return chosen;
}

// A record's copy, placed.
Record Recovery::copy(uint64_t address, Placement &placement) const {
    Record copy = scan_.image.record(address);
    copy.flags = flag_boot;
    copy.run = uint32_t(int64_t(placement.sequence()) - says_.tail);
    placement.add(copy);
    return copy;
}

// Where copies of `records` come to lie, and the fence that states `tail` once they are durable.
Plan Recovery::lay_out(std::deque<uint64_t> records, int64_t tail) const {
    Placement copies(geometry_, log_end());
    for (const uint64_t address : records) {
        copy(address, copies);
    }
    // In a sector of its own: no erase can spoil copies and leave their fence.
    const uint64_t start = (copies.next_start() + size_ - 1) / size_ * size_;
    Placement fence(geometry_, start);
    Record mark;
    mark.type = RecordType::RevisionMark;
    mark.flags = flag_boot;
    mark.value_bytes = fence::bytes;
    mark.revision = recovered_.next_revision;
    mark.run = uint32_t(int64_t(fence.sequence()) - tail);
    fence.add(mark);
    return Plan{std::move(records), start, mark, fence.next_start(), tail};
}

// Writes the copies and makes the index say where they are. `crc`: what the fence has to say of them.
Error Recovery::write_copies(const Plan &plan, uint32_t &crc) {
    for (const uint64_t address : says_.standing) {
        if (int64_t(address) >= plan.tail * int64_t(size_)) {
            crc = crc_of_copies(crc, scan_.image.record(address).crc);
        }
    }
    Placement placement(geometry_, log_end());
    LogWriter writer(flash_, log_end(), recovered_.erased_until);
    Record following = plan.records.empty() ? Record() : copy(plan.records.front(), placement);
    for (size_t number = 0; number < plan.records.size(); number++) {
        Record written = following;
        const bool is_last = number + 1 == plan.records.size();
        following = is_last ? Record() : copy(plan.records[number + 1], placement);
        const uint64_t address = plan.records[number];
        const Record original = scan_.image.record(address);
        const Body body(scan_.image, original);
        const size_t known = says_.live.find({address, hash_of(body, original.key_bytes), 0});
        const bool is_known = known != KeyIndex::none || original.type == RecordType::Delete;
        if (!is_known || !scan_.image.is_whole(address)) {
            return Error(ErrorKind::io, "repeated flash reads returned different data");
        }
        if (Error error = writer.write(written, body, is_last ? placement.next_start() : following.address)) {
            return error;
        }
        crc = crc_of_copies(crc, written.crc);
        if (known != KeyIndex::none) {
            says_.live[known].address = written.address;
        }
    }
    return end(writer);
}

Error Recovery::write_fence(const Plan &plan, uint32_t copies_crc) {
    const Fence says{recovered_.reserved, says_.void_start, says_.void_end, copies_crc};
    const std::string content = mark_value(recovered_.reserved, &says, geometry_);
    LogWriter writer(flash_, plan.fence, recovered_.erased_until);
    Record mark = plan.mark;
    Error error = writer.write(mark, Body({}, as_bytes(content)), plan.next_start);
    return error ? std::move(error) : end(writer);
}

Error Recovery::end(LogWriter &writer) {
    Error error = writer.sync();
    recovered_.programmed += writer.programmed_bytes();
    return error;
}

} // namespace

Result<Recovered> recover(Flash &flash, const RingRoom &room, uint64_t revision_block, int64_t stated_tail) {
    // Not on the stack: a writer may come here from deep down.
    return std::make_unique<Recovery>(flash, room, revision_block, stated_tail)->run();
}

} // namespace kube32
