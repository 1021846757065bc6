// The scanner of an image.
#include "kube32/formats/k32l_scan.hpp"

#include "kube32/base/error.hpp"
#include "kube32/formats/crc32.hpp"

#include <algorithm>
#include <cstring>

namespace kube32::k32l {

namespace {

constexpr int failures_per_sector = 16;
constexpr uint8_t all_flags = flag_begins | flag_boot;
constexpr size_t shown_key = 512;

bool all_blank(Bytes bytes) {
    return std::all_of(bytes.begin(), bytes.end(), [](uint8_t byte) { return byte == blank; });
}

std::string numbered(const char *before, uint64_t number, const char *after) {
    std::string text(before);
    Field(number).append_to(text);
    return text + after;
}

class Scanner {
  public:
    Scanner(Bytes image, const Geometry &geometry)
        : image_{image, geometry}, geometry_(geometry), size_(geometry.sector_bytes),
          budget_(16 * geometry.size()) {
        scan_.image = image_;
    }

    Scan run();

  private:
    int64_t header(uint32_t slot);
    void find_headless();
    bool has_record(uint64_t sequence);
    void sector(uint64_t sequence, bool known);
    int64_t candidate(uint64_t at, uint64_t end) const;
    bool record(uint64_t address, Record &into);
    bool may_span(const Record &record);
    void fault(uint64_t address, uint64_t end, Fault::Cause cause);
    Bytes at(uint64_t address, uint64_t length) const { return image_.at(address, length); }

    Image image_;
    Geometry geometry_;
    uint64_t size_;
    // A failed CRC may cost a long record's bytes: as many as an honest image could never use up.
    uint64_t budget_;
    std::vector<uint16_t> firsts_;
    Scan scan_;
    uint64_t resume_ = 0;
};

Scan Scanner::run() {
    scan_.sequences.assign(geometry_.sectors, -1);
    firsts_.assign(geometry_.sectors, 0);
    scan_.blank = all_blank(image_.bytes);
    if (scan_.blank) {
        return std::move(scan_);
    }
    for (uint32_t slot = 0; slot < geometry_.sectors; slot++) {
        scan_.sequences[slot] = header(slot);
        scan_.head = std::max(scan_.head, scan_.sequences[slot]);
    }
    find_headless();
    scan_.first_sector = uint64_t(scan_.oldest());
    scan_.sectors.reserve(geometry_.sectors);
    for (int64_t sequence = scan_.oldest(); sequence <= scan_.head; sequence++) {
        const int64_t seen = scan_.sequences[uint64_t(sequence) % geometry_.sectors];
        if (seen < 0 || seen == sequence) {
            sector(uint64_t(sequence), seen >= 0);
        } else {
            const uint64_t start = uint64_t(sequence) * size_;
            scan_.faults.push_back({start, start + size_, Fault::Cause::older});
        }
        scan_.sectors.push_back(uint32_t(scan_.offsets.size()));
    }
    return std::move(scan_);
}

int64_t Scanner::header(uint32_t slot) {
    const uint8_t *raw = image_.bytes.data() + uint64_t(slot) * size_;
    const auto sequence = load_le<uint32_t>(raw + sector_header::sequence);
    if (std::memcmp(raw, magic.data(), magic.size()) != 0 ||
        load_le<uint16_t>(raw + sector_header::version) != version || sequence % geometry_.sectors != slot ||
        crc32({raw, sector_header::crc}) != load_le<uint32_t>(raw + sector_header::crc)) {
        return -1;
    }
    firsts_[slot] = load_le<uint16_t>(raw + sector_header::first);
    return sequence;
}

// Newest sectors whose header is spoilt are known by their records: a CRC covers the sequence.
void Scanner::find_headless() {
    const int64_t first = scan_.head + 1;
    for (int64_t sequence = first; sequence < first + int64_t(geometry_.sectors); sequence++) {
        if (scan_.sequences[uint64_t(sequence) % geometry_.sectors] >= 0 || !has_record(uint64_t(sequence))) {
            return;
        }
        scan_.head = sequence;
    }
}

bool Scanner::has_record(uint64_t sequence) {
    const uint64_t start = sequence * size_;
    uint64_t at = start + header_bytes;
    for (int failures = 0; failures < failures_per_sector; failures++) {
        const int64_t found = candidate(at, start + size_);
        if (found < 0) {
            return false;
        }
        Record ignored;
        if (record(uint64_t(found), ignored)) {
            return true;
        }
        at = uint64_t(found) + alignment;
    }
    return false;
}

void Scanner::sector(uint64_t sequence, bool known) {
    const uint64_t page = geometry_.page_bytes;
    const uint64_t start = sequence * size_;
    const uint64_t end = start + size_;
    const uint64_t first = known ? firsts_[sequence % geometry_.sectors] : header_bytes;
    uint64_t at = first < size_ ? std::max(resume_, start + first) : end;
    if (!known) {
        if (all_blank(this->at(start, size_))) {
            return fault(start, end, Fault::Cause::erased);
        }
        fault(start, start + header_bytes, Fault::Cause::header);
    }
    int failures = 0;
    while (at + record_header::bytes <= end) {
        Record found_record;
        if (record(at, found_record)) {
            at = resume_ = (found_record.end + alignment - 1) / alignment * alignment;
            scan_.offsets.push_back(uint16_t(found_record.address - start));
            continue;
        }
        if (all_blank(this->at(at, alignment))) {
            if (all_blank(this->at(at, end - at))) {
                return;
            }
            uint64_t following = std::min(at + page - at % page, end);
            if (!all_blank(this->at(at, following - at))) {
                const int64_t found = candidate(at + alignment, following);
                following = found >= 0 ? uint64_t(found) : following;
                fault(at, following, Fault::Cause::bytes);
            }
            at = following;
            continue;
        }
        failures++;
        const int64_t found = failures > failures_per_sector ? -1 : candidate(at + alignment, end);
        fault(at, found >= 0 ? uint64_t(found) : end, Fault::Cause::record);
        if (found < 0) {
            return;
        }
        at = uint64_t(found);
    }
}

// The next address before `end` where a record may begin; -1 for none.
int64_t Scanner::candidate(uint64_t at, uint64_t end) const {
    const uint64_t base = at - at % geometry_.size();
    const uint8_t *image = image_.bytes.data();
    for (uint64_t place = at - base; place + record_header::bytes <= end - base; place++) {
        const void *found =
            std::memchr(image + place, record_magic, end - base - record_header::bytes + 1 - place);
        if (found == nullptr) {
            return -1;
        }
        place = uint64_t(static_cast<const uint8_t *>(found) - image);
        if (place % alignment == 0 && image[place + record_header::reserved] == record_reserved) {
            return int64_t(place + base);
        }
    }
    return -1;
}

bool Scanner::record(uint64_t address, Record &into) {
    const uint8_t *raw = image_.bytes.data() + address % geometry_.size();
    const uint8_t type = raw[record_header::type];
    if (raw[record_header::magic] != record_magic || raw[record_header::reserved] != record_reserved ||
        type < 1 || type > 3 || (raw[record_header::flags] & ~all_flags) != 0) {
        return false;
    }
    into = image_.record(address);
    const bool spans = address % size_ + record_header::bytes + into.body_bytes() > size_;
    if (spans && !may_span(into)) {
        return false;
    }
    if (!image_.is_whole(address)) {
        budget_ -= spans ? into.body_bytes() : 0;
        return false;
    }
    if (spans) {
        scan_.head = std::max(scan_.head, int64_t((into.end - 1) / size_));
    }
    return true;
}

// Whether the sectors in which a record would go on can be the next ones of the log.
bool Scanner::may_span(const Record &record) {
    const uint64_t sequence = record.address / size_;
    const uint64_t last = (record.end - 1) / size_;
    if (last - sequence >= geometry_.sectors || budget_ < record.body_bytes()) {
        return false;
    }
    for (uint64_t number = sequence + 1; number <= last; number++) {
        const int64_t seen = scan_.sequences[number % geometry_.sectors];
        if (seen >= 0 && seen != int64_t(number)) {
            return false;
        }
    }
    return true;
}

// Notes a damaged place; places that touch and read alike are one.
void Scanner::fault(uint64_t address, uint64_t end, Fault::Cause cause) {
    if (!scan_.faults.empty()) {
        Fault &last = scan_.faults.back();
        const bool alike = cause == Fault::Cause::bytes ||
                           (cause == Fault::Cause::record &&
                            damaged_record(image_, last.address) == damaged_record(image_, address));
        if (last.end >= address && last.cause == cause && alike) {
            last.end = end;
            return;
        }
    }
    scan_.faults.push_back({address, end, cause});
}

} // namespace

Scan scan(Bytes image, const Geometry &geometry) {
    return Scanner(image, geometry).run();
}

std::string damaged_record(const Image &image, uint64_t address) {
    const uint64_t place = address % image.geometry.size();
    const Bytes bytes = image.bytes;
    static constexpr std::string_view unknown = "a record is damaged";
    if (place + record_header::bytes > bytes.size() || bytes[place] != record_magic) {
        return std::string(unknown);
    }
    const size_t key_bytes = load_le<uint16_t>(bytes.data() + place + record_header::key_bytes);
    const uint64_t from = std::min<uint64_t>(place + record_header::bytes, bytes.size());
    const uint64_t size = std::min<uint64_t>(std::min(key_bytes, shown_key), bytes.size() - from);
    const std::string_view key = as_text(bytes.subspan(from, size));
    const bool plain = std::all_of(key.begin(), key.end(), [](char c) { return c >= 0x20 && c < 0x7F; });
    return key.substr(0, 10) == "/registry/" && plain
               ? std::string(unknown) + ", probably for key " + std::string(key)
               : std::string(unknown);
}

bool Scan::is_blank(uint64_t sequence) const {
    const uint64_t size = image.geometry.sector_bytes;
    return all_blank(image.at(sequence * size, size));
}

std::string Scan::line(const Fault &fault) const {
    const Geometry &geometry = image.geometry;
    const uint64_t sequence = fault.address / geometry.sector_bytes;
    const uint64_t slot = sequence % geometry.sectors;
    const std::string place = numbered("slot ", slot, " offset ") +
                              numbered("", fault.address % geometry.sector_bytes, " (sector ") +
                              numbered("", sequence, "): ");
    switch (fault.cause) {
    case Fault::Cause::older:
        return place + numbered("sector ", sequence, " is lost: an older one, ") +
               numbered("", uint64_t(sequences[slot]), ", occupies its slot");
    case Fault::Cause::erased:
        return place + numbered("sector ", sequence, " is erased");
    case Fault::Cause::header:
        return place + numbered("the header of sector ", sequence, " is damaged");
    case Fault::Cause::bytes:
        return place + "these bytes belong to no record";
    default:
        return place + damaged_record(image, fault.address);
    }
}

Records::Records(const Scan &scan, uint64_t start, uint64_t end) : scan_(scan), start_(start), end_(end) {
    const uint64_t sector = start / scan.image.geometry.sector_bytes;
    sector_ = sector > scan.first_sector
                  ? size_t(std::min<uint64_t>(sector - scan.first_sector, scan.sectors.size()))
                  : 0;
    at_ = sector_ == 0 ? 0 : scan.sectors[sector_ - 1];
}

const Record *Records::next() {
    while (at_ < scan_.offsets.size()) {
        while (scan_.sectors[sector_] <= at_) {
            sector_++;
        }
        const uint64_t sequence = scan_.first_sector + sector_;
        const uint64_t address = sequence * scan_.image.geometry.sector_bytes + scan_.offsets[at_++];
        if (address >= end_) {
            at_ = scan_.offsets.size();
        } else if (address >= start_) {
            record_ = scan_.image.record(address);
            return &record_;
        }
    }
    return nullptr;
}

} // namespace kube32::k32l
