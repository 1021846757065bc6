// Gaps are kept in lists, one for each class of sizes: a level for each power of two, divided into equal
// parts.
#include "region.hpp"

#include <algorithm>
#include <bit>

extern "C" void *__libc_malloc(size_t);

namespace kube32::heap {

namespace {

constexpr size_t in_front = 4;
constexpr size_t smallest = 12;
constexpr size_t smallest_rest = smallest + in_front;

constexpr size_t rounded(size_t bytes) {
    return std::max(smallest, (bytes + 3) / 4 * 4);
}

unsigned log2_of(size_t value) {
    return unsigned(std::bit_width(value)) - 1;
}

} // namespace

void Region::open(size_t bytes, size_t chip_bytes) {
    bytes_ = bytes / 4 * 4;
    part_bits_ = chip_bytes <= 16 * 1024 ? 3 : chip_bytes <= 256 * 1024 ? 4 : 5;
    Piece *all = new_piece();
    *all = {this, bytes_ - in_front, nullptr, nullptr, nullptr, nullptr, false};
    add_gap(all);
}

Region::Class Region::class_of(size_t bytes) const {
    const unsigned small = part_bits_ + 2; // sizes below 1 << small are classes of 4 bytes
    if (bytes < size_t(1) << small) {
        return {0, unsigned(bytes / 4)};
    }
    const unsigned log2 = log2_of(bytes);
    return {log2 - small + 1, unsigned(bytes >> (log2 - part_bits_)) - (1u << part_bits_)};
}

// A new block gets the least size of a class, so that it can serve the same request once it is free again.
size_t Region::class_size(size_t bytes) const {
    const size_t size = rounded(bytes);
    const size_t step = size_t(1) << (std::max(log2_of(size), part_bits_ + 2) - part_bits_);
    return (size + step - 1) / step * step;
}

// Not the best gap, but the first of a class in which all are large enough: a request may be refused although
// one gap would just have held it.
Piece *Region::find(size_t bytes) const {
    if (bytes > bytes_) {
        return nullptr;
    }
    Class from = class_of(class_size(bytes));
    uint32_t parts = parts_[from.level] & ~uint32_t(0) << from.part;
    while (parts == 0 && ++from.level < levels) {
        parts = parts_[from.level];
    }
    return parts == 0 ? nullptr : gaps_[from.level][std::countr_zero(parts)];
}

Piece *Region::take(size_t bytes) {
    Piece *piece = find(bytes);
    if (piece != nullptr) {
        remove_gap(piece);
        split(piece, class_size(bytes));
    }
    return piece;
}

void Region::give(Piece *piece) {
    if (piece->after != nullptr && piece->after->free) {
        absorb_next(piece);
    }
    if (piece->before != nullptr && piece->before->free) {
        piece = piece->before;
        remove_gap(piece);
        absorb_next(piece);
    }
    add_gap(piece);
}

bool Region::resize(Piece *piece, size_t bytes) {
    const size_t size = rounded(bytes);
    if (size > piece->bytes) {
        const Piece *next = piece->after;
        if (next == nullptr || !next->free || piece->bytes + next->bytes + in_front < size) {
            return false;
        }
        absorb_next(piece);
    }
    split(piece, size);
    return true;
}

size_t Region::largest_gap() const {
    for (unsigned level = levels; level-- > 0;) {
        if (parts_[level] != 0) {
            size_t largest = 0;
            const unsigned part = 31 - unsigned(std::countl_zero(parts_[level]));
            for (const Piece *gap = gaps_[level][part]; gap != nullptr; gap = gap->next) {
                largest = std::max(largest, gap->bytes);
            }
            return largest;
        }
    }
    return 0;
}

void Region::add_gap(Piece *piece) {
    const Class its = class_of(piece->bytes);
    Piece *&first = gaps_[its.level][its.part];
    piece->free = true;
    piece->previous = nullptr;
    piece->next = first;
    if (first != nullptr) {
        first->previous = piece;
    }
    first = piece;
    parts_[its.level] |= 1u << its.part;
    gaps_bytes_ += piece->bytes;
}

void Region::remove_gap(Piece *piece) {
    const Class its = class_of(piece->bytes);
    Piece *&first = gaps_[its.level][its.part];
    (piece->previous == nullptr ? first : piece->previous->next) = piece->next;
    if (piece->next != nullptr) {
        piece->next->previous = piece->previous;
    }
    if (first == nullptr) {
        parts_[its.level] &= ~(1u << its.part);
    }
    piece->free = false;
    gaps_bytes_ -= piece->bytes;
}

// What a used piece has beyond `bytes` becomes a gap, if it can be one.
void Region::split(Piece *piece, size_t bytes) {
    if (piece->bytes < bytes + smallest_rest) {
        return;
    }
    Piece *rest = new_piece();
    *rest = {this, piece->bytes - bytes - in_front, piece, piece->after, nullptr, nullptr, false};
    if (rest->after != nullptr) {
        rest->after->before = rest;
    }
    piece->after = rest;
    piece->bytes = bytes;
    if (rest->after != nullptr && rest->after->free) {
        absorb_next(rest);
    }
    add_gap(rest);
}

// The next piece becomes a part of this one, which is no gap. A gap leaves its list.
void Region::absorb_next(Piece *piece) {
    Piece *next = piece->after;
    if (next->free) {
        remove_gap(next);
    }
    piece->bytes += next->bytes + in_front;
    piece->after = next->after;
    if (piece->after != nullptr) {
        piece->after->before = piece;
    }
    next->next = unused_;
    unused_ = next;
}

Piece *Region::new_piece() {
    if (unused_ != nullptr) {
        Piece *piece = unused_;
        unused_ = piece->next;
        return piece;
    }
    return static_cast<Piece *>(__libc_malloc(sizeof(Piece)));
}

} // namespace kube32::heap
