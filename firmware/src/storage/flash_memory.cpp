// The flash that fails.
#include "kube32/storage/flash_memory.hpp"

#include <algorithm>

namespace kube32 {

namespace {

// Blocks that a block device writes as one, in a sector.
constexpr uint32_t blocks = 8;
constexpr uint64_t smallest_block = 64;

} // namespace

MemoryFlash::MemoryFlash(const k32l::Geometry &geometry, Mode mode, uint64_t seed)
    : geometry_(geometry), mode_(mode), image_(geometry.size(), k32l::blank), state_(seed) {}

// splitmix64
uint64_t MemoryFlash::next() {
    uint64_t z = state_ += 0x9E3779B97F4A7C15u;
    z = (z ^ z >> 30) * 0xBF58476D1CE4E5B9u;
    z = (z ^ z >> 27) * 0x94D049BB133111EBu;
    return z ^ z >> 31;
}

// Counts an operation; true when the power fails in it.
bool MemoryFlash::cut() {
    operations_++;
    if (cut_in_ != 0) {
        cut_in_--;
        off_ = cut_in_ == 0;
    }
    return off_;
}

Error MemoryFlash::check() {
    if (!off_) {
        return {};
    }
    for (const Block &block : unsynced_) {
        if (next() & 1) {
            std::copy(block.durable.begin(), block.durable.end(), image_.begin() + std::ptrdiff_t(block.at));
        }
    }
    unsynced_.clear();
    return Error(ErrorKind::io, "the power failed");
}

// Block mode: remembers what is durable of the blocks that are being written.
void MemoryFlash::keep(uint64_t offset, uint64_t length) {
    if (mode_ != Mode::block) {
        return;
    }
    const uint64_t size = std::max<uint64_t>(smallest_block, geometry_.sector_bytes / blocks);
    for (uint64_t at = offset - offset % size; at < offset + length; at += size) {
        const bool known =
            std::any_of(unsynced_.begin(), unsynced_.end(), [at](const Block &b) { return b.at == at; });
        if (!known) {
            const auto from = image_.begin() + std::ptrdiff_t(at);
            unsynced_.push_back({at, std::vector<uint8_t>(from, from + std::ptrdiff_t(size))});
        }
    }
}

MemoryFlash::Torn *MemoryFlash::torn_at(uint64_t at) {
    const auto found = std::find_if(torn_.begin(), torn_.end(), [at](const Torn &t) { return t.at == at; });
    return found == torn_.end() ? nullptr : &*found;
}

void MemoryFlash::tear(uint64_t at, std::vector<uint8_t> before, std::vector<uint8_t> after) {
    if (Torn *known = torn_at(at)) {
        *known = {at, std::move(before), std::move(after)};
    } else {
        torn_.push_back({at, std::move(before), std::move(after)});
    }
}

// What a torn page may read as: one of the two, some of each, or anything; each bit old or new where
// `bits_only`.
void MemoryFlash::mix(uint64_t at, const std::vector<uint8_t> &before, const std::vector<uint8_t> &after,
                      bool bits_only) {
    const uint64_t chance = bits_only ? 75 : random(100);
    uint8_t *into = image_.data() + at;
    const size_t size = before.size();
    if (chance < 25) {
        std::copy(before.begin(), before.end(), into);
    } else if (chance < 50) {
        std::copy(after.begin(), after.end(), into);
    } else if (chance < 70) {
        const size_t split = random(size + 1);
        std::copy_n(after.begin(), split, into);
        std::copy(before.begin() + std::ptrdiff_t(split), before.end(), into + split);
    } else if (chance < 85) {
        const bool few = (next() & 1) != 0;
        for (size_t i = 0; i < size; i++) {
            uint64_t mask = next();
            mask &= few ? mask >> 8 & mask >> 16 : ~uint64_t(0);
            into[i] = uint8_t(before[i] ^ ((before[i] ^ after[i]) & mask));
        }
    } else {
        std::generate_n(into, size, [this] { return uint8_t(next()); });
    }
}

Error MemoryFlash::erase(uint32_t slot) {
    if (Error error = check()) {
        return error;
    }
    const uint64_t size = geometry_.sector_bytes;
    const uint64_t page = geometry_.page_bytes;
    const uint64_t begin = uint64_t(slot) * size;
    const auto at = image_.begin() + std::ptrdiff_t(begin);
    keep(begin, size);
    if (cut() && mode_ == Mode::flash) {
        const std::vector<uint8_t> old(at, at + std::ptrdiff_t(size));
        const std::vector<uint8_t> clean(size, k32l::blank);
        for (uint64_t part = 0; part < size; part += page) {
            const auto from = old.begin() + std::ptrdiff_t(part);
            tear(begin + part, std::vector<uint8_t>(from, from + std::ptrdiff_t(page)),
                 std::vector<uint8_t>(page, k32l::blank));
        }
        mix(begin, old, clean, true);
        return check();
    }
    std::fill(at, at + std::ptrdiff_t(size), k32l::blank);
    std::erase_if(torn_, [=](const Torn &t) { return t.at >= begin && t.at < begin + size; });
    return check();
}

Error MemoryFlash::program(uint64_t offset, Bytes data) {
    if (Error error = check()) {
        return error;
    }
    const uint64_t page = geometry_.page_bytes;
    const Bytes there = Bytes(image_).subspan(offset, data.size());
    if (std::any_of(there.begin(), there.end(), [](uint8_t byte) { return byte != k32l::blank; })) {
        misuse_ = "a byte is programmed twice";
    }
    keep(offset, data.size());
    while (!data.empty()) {
        const uint64_t begin = offset - offset % page;
        const size_t count = std::min<size_t>(data.size(), page - offset % page);
        const auto at = image_.begin() + std::ptrdiff_t(begin);
        if (torn_at(begin) != nullptr) {
            misuse_ = "a torn page is programmed";
        }
        if (cut() && mode_ == Mode::flash) {
            const std::vector<uint8_t> old(at, at + std::ptrdiff_t(page));
            std::vector<uint8_t> after = old;
            std::copy_n(data.begin(), count, after.begin() + std::ptrdiff_t(offset - begin));
            mix(begin, old, after, false);
            tear(begin, old, std::move(after));
            return check();
        }
        std::copy_n(data.begin(), count, image_.begin() + std::ptrdiff_t(offset));
        offset += count;
        data = data.subspan(count);
        if (Error error = check()) {
            return error;
        }
    }
    return {};
}

Error MemoryFlash::sync() {
    if (Error error = check()) {
        return error;
    }
    unsynced_.clear();
    return {};
}

void MemoryFlash::reboot() {
    off_ = false;
    cut_in_ = 0;
    unsynced_.clear();
    for (const Torn &torn : torn_) {
        mix(torn.at, torn.before, torn.after, false);
    }
}

void MemoryFlash::load(const Saved &saved, uint64_t seed) {
    image_ = saved.image;
    torn_ = saved.torn;
    unsynced_.clear();
    state_ = seed;
    off_ = false;
    cut_in_ = 0;
}

} // namespace kube32
