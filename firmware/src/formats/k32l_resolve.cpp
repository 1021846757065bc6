// Judges all records of a scan, in several passes that keep only what lives.
#include "kube32/formats/k32l_resolve.hpp"

#include "kube32/base/sort.hpp"

#include <algorithm>

namespace kube32::k32l {

namespace {

// No ring has room for more boots in a row that did not end.
constexpr size_t most_boots = 64;

struct FenceRecord {
    Record record;
    Fence says;
};

// The sector's beginning for its first record: both stand in one page, and are torn together.
uint64_t with_header(uint64_t address, uint64_t size) {
    return address % size == header_bytes ? address - header_bytes : address;
}

class Judge {
  public:
    explicit Judge(const Scan &scan)
        : scan_(scan), image_(scan.image), size_(scan.image.geometry.sector_bytes) {}
    Resolution run();

  private:
    void read_all();
    void trust();
    FenceRecord fence(size_t number) const;
    bool is_whole(const FenceRecord &fence) const;
    void find_tail();
    void find_service();
    void find_faults();
    void find_newest();
    void find_copies();
    bool is_same_key(const KeyIndex::Entry &entry, const Record &record, const Body &body) const;
    Ranges between_boots() const;
    bool counts(const Record &r) const { return !voided_.has(r.address); }
    // All that is settled, also what a fence has made void.
    Records settled() const { return Records(scan_, 0, uint64_t(settled_ + 1)); }

    const Scan &scan_;
    const Image &image_;
    uint64_t size_;
    std::deque<uint64_t> fences_; // their records
    int64_t last_service_ = -1;
    int64_t settled_ = -1; // the last record that counts, unless it is void
    Ranges voided_;
    uint64_t trusted_end_ = 0;
    uint64_t again_from_ = 0;
    Resolution says_{};
};

void Judge::read_all() {
    says_.next_revision = 1;
    Records all(scan_);
    while (const Record *r = all.next()) {
        if (r->type == RecordType::RevisionMark) {
            const std::optional<Mark> found = read_mark(image_, *r);
            if (!found) {
                continue;
            }
            says_.next_revision = std::max(says_.next_revision, found->revision);
            if (found->fence) {
                fences_.push_back(r->address);
            }
        } else if (r->revision >= says_.next_revision) {
            says_.next_revision = r->revision + 1;
        }
        if (!r->boot()) {
            last_service_ = int64_t(r->address);
        }
    }
}

FenceRecord Judge::fence(size_t number) const {
    const Record record = image_.record(fences_[number]);
    const std::optional<Mark> says = read_mark(image_, record);
    return {record, says && says->fence ? *says->fence : Fence{}};
}

// The fences without those at the end that are left of boots that did not end.
void Judge::trust() {
    size_t first = fences_.size();
    while (first > 0 && int64_t(fences_[first - 1]) > last_service_) {
        first--;
    }
    const size_t looked = std::max(first, fences_.size() > most_boots ? fences_.size() - most_boots : 0);
    for (size_t number = fences_.size(); number > looked; number--) {
        if (is_whole(fence(number - 1))) {
            fences_.resize(number);
            return;
        }
    }
    fences_.resize(first);
}

// What a boot has copied, its fence apart.
bool is_copy(const Record &r) {
    return r.boot() && r.type != RecordType::RevisionMark;
}

// Whether the copies that a fence speaks of are there.
bool Judge::is_whole(const FenceRecord &fence) const {
    const Record &r = fence.record;
    const int64_t start = std::max(int64_t(fence.says.void_end), int64_t(r.address / size_) - int64_t(r.run));
    uint32_t crc = 0;
    Records found(scan_, uint64_t(std::max<int64_t>(start, 0)) * size_, r.address);
    while (const Record *copy = found.next()) {
        crc = is_copy(*copy) ? crc_of_copies(crc, copy->crc) : crc;
    }
    return crc == fence.says.copies;
}

void Judge::find_tail() {
    says_.last = -1;
    says_.tail = says_.stable_tail = scan_.oldest();
    int64_t last_begun = -1;
    Records first = settled();
    while (const Record *r = first.next()) {
        says_.last = std::max(says_.last, int64_t((r->end - 1) / size_));
        last_begun = r->begins() ? int64_t(r->address) : last_begun;
    }
    Records again = settled();
    while (const Record *r = again.next()) {
        if (r->begins() || (r->boot() && r->type == RecordType::RevisionMark)) {
            const int64_t stated = int64_t(r->address / size_) - int64_t(r->run);
            says_.tail = std::max(says_.tail, stated);
            if (int64_t(r->address) < last_begun) {
                says_.stable_tail = std::max(says_.stable_tail, stated);
            }
        }
    }
}

// Where damage can only be an earlier fence that a cut has torn: all copies around it are there.
Ranges Judge::between_boots() const {
    Ranges ranges;
    for (size_t i = fences_.size() > most_boots ? fences_.size() - most_boots : 0; i < fences_.size(); i++) {
        const FenceRecord found = fence(i);
        if (is_whole(found)) {
            ranges.add(found.says.void_end * size_, found.record.end);
        }
    }
    ranges.order();
    return ranges;
}

// What the next fence has to say, and from where on records are to be written again.
void Judge::find_service() {
    const bool fenced = !fences_.empty();
    const FenceRecord last = fenced ? fence(fences_.size() - 1) : FenceRecord{};
    uint64_t service_start = fenced ? (last.record.end - 1) / size_ * size_ + size_ : 0;
    bool served = false;
    Records since(scan_, last.record.address, uint64_t(settled_ + 1));
    while (const Record *r = since.next()) {
        if (!r->boot() && counts(*r)) {
            served = true;
            service_start = r->begins() ? r->address : service_start;
        }
    }
    if (served || !fenced) {
        says_.void_start = with_header(service_start, size_);
        says_.void_end = uint64_t(says_.last + 1);
        trusted_end_ = again_from_ = says_.void_start;
        return;
    }
    // Nothing but boots since: only fences can be torn, and the next one says it all again.
    says_.void_start = last.says.void_start;
    says_.void_end = last.says.void_end;
    Records copies(scan_, says_.void_end * size_, last.record.address);
    while (const Record *r = copies.next()) {
        if (is_copy(*r) && counts(*r)) {
            says_.standing.push_back(r->address);
        }
    }
    trusted_end_ = last.record.end;
    again_from_ = uint64_t(settled_ + 1);
}

void Judge::find_faults() {
    std::vector<Fault> places;
    std::copy_if(scan_.faults.begin(), scan_.faults.end(), std::back_inserter(places), [&](const Fault &f) {
        return int64_t(f.end) > says_.tail * int64_t(size_) && !voided_.has(f.address);
    });
    if (places.empty()) {
        return;
    }
    const Ranges between = between_boots();
    for (const Fault &fault : places) {
        if (!between.has(fault.address)) {
            (fault.address < trusted_end_ ? says_.faults : says_.torn).push_back(fault);
        }
    }
}

bool Judge::is_same_key(const KeyIndex::Entry &entry, const Record &record, const Body &body) const {
    const Record other = image_.record(entry.address);
    return other.key_bytes == record.key_bytes && same_start(Body(image_, other), body, record.key_bytes);
}

// A key that is deleted is forgotten at once, so that only as many are held as ever lived together; but for
// the deletions that have to be written again.
void Judge::find_newest() {
    Records all(scan_, uint64_t(says_.tail) * size_, uint64_t(settled_ + 1));
    while (const Record *r = all.next()) {
        if (r->type == RecordType::RevisionMark || !counts(*r)) {
            continue;
        }
        const Body body(image_, *r);
        const uint32_t hash = hash_of(body, r->key_bytes);
        const size_t known =
            says_.live.find(hash, [&](const KeyIndex::Entry &entry) { return is_same_key(entry, *r, body); });
        if (known != KeyIndex::none) {
            says_.live.remove(known);
        }
        if (r->type == RecordType::Put || r->address >= again_from_) {
            says_.live.add({r->address, hash, uint32_t(r->stored())});
        }
    }
}

void Judge::find_copies() {
    for (const KeyIndex::Entry &entry : says_.live.between(again_from_, ~uint64_t(0))) {
        says_.copies.push_back(entry.address);
        if (image_.record(entry.address).type == RecordType::Delete) {
            says_.live.remove(says_.live.find(entry));
        }
    }
}

Resolution Judge::run() {
    read_all();
    trust();
    settled_ = std::max(last_service_, fences_.empty() ? -1 : int64_t(fences_.back()));
    find_tail();
    for (size_t number = 0; number < fences_.size(); number++) {
        const Fence says = fence(number).says;
        voided_.add(says.void_start, says.void_end * size_);
    }
    voided_.order();
    find_service();
    find_faults();
    find_newest();
    find_copies();
    return std::move(says_);
}

} // namespace

void Ranges::add(uint64_t start, uint64_t end) {
    if (end > start) {
        ranges_.push_back({start, end});
    }
}

void Ranges::order() {
    heap_sort(ranges_, [](const Range &a, const Range &b) {
        return a.start != b.start ? a.start < b.start : a.end < b.end;
    });
    uint64_t most = 0;
    for (Range &range : ranges_) {
        most = std::max(most, range.end);
        range.end = most;
    }
}

bool Ranges::has(uint64_t address) const {
    const auto behind = std::upper_bound(ranges_.begin(), ranges_.end(), address,
                                         [](uint64_t a, const Range &range) { return a < range.start; });
    return behind != ranges_.begin() && address < (behind - 1)->end;
}

Resolution resolve(const Scan &scan) {
    return Judge(scan).run();
}

} // namespace kube32::k32l
