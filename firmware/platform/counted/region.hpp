// A region of a board's RAM, divided as ESP-IDF's allocator divides it: two-level segregated fit (TLSF),
// blocks of 12 bytes at least, aligned to 4, with 4 bytes in front. So a heap in pieces refuses here what it
// would refuse there. Only places are kept; the bytes themselves lie in the machine's memory.
#pragma once

#include <cstddef>
#include <cstdint>

namespace kube32::heap {

class Region;

// A block or a gap. Neighbours know each other.
struct Piece {
    Region *region;
    size_t bytes;
    Piece *before;
    Piece *after;
    Piece *next; // of the gaps of its class
    Piece *previous;
    bool free;
};

class Region {
  public:
    // `chip_bytes` is the whole region, with what the chip's drivers take. It decides the size classes.
    void open(size_t bytes, size_t chip_bytes);
    bool is_open() const { return bytes_ != 0; }

    Piece *find(size_t bytes) const; // the gap that `take` would use
    Piece *take(size_t bytes);       // nullptr: no gap is large enough
    void give(Piece *piece);
    // Whether it has that size now, in its place. Unlike `take`, it does not round to a size class.
    bool resize(Piece *piece, size_t bytes);
    size_t largest_gap() const;
    size_t gaps_bytes() const { return gaps_bytes_; }

  private:
    static constexpr unsigned levels = 32;
    static constexpr unsigned most_parts = 32;
    struct Class {
        unsigned level;
        unsigned part;
    };

    Class class_of(size_t bytes) const;
    size_t class_size(size_t bytes) const;
    void add_gap(Piece *piece);
    void remove_gap(Piece *piece);
    void split(Piece *piece, size_t bytes);
    void absorb_next(Piece *piece);
    Piece *new_piece();

    size_t bytes_ = 0;
    size_t gaps_bytes_ = 0;
    unsigned part_bits_ = 5;
    uint32_t parts_[levels] = {}; // which classes of a level have gaps
    Piece *gaps_[levels][most_parts] = {};
    Piece *unused_ = nullptr;
};

} // namespace kube32::heap
