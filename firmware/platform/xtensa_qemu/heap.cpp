// The heap: first fit over a list of free blocks by address; neighbours that are free become one. A block
// that grows takes the free block behind it, one that shrinks gives its end back.
#include "semihosting.hpp"

#include "kube32/platform/files.hpp"
#include <algorithm>

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <new>

extern "C" {
extern uint8_t heap_start[]; // memory.ld
extern uint8_t heap_end[];
}

// The compiler knows `malloc` and takes what lies before its memory for somebody else's; here it is the
// block's head.
#pragma GCC diagnostic ignored "-Warray-bounds"

namespace {

constexpr size_t grain = 16; // of sizes and addresses

// Before each block. `size` counts the header too.
struct Block {
    size_t size;
    Block *next;     // of a free block
    uint32_t in_use; // `used_mark` of a block that was given out
    uint32_t unused;
};
static_assert(sizeof(Block) == grain);

constexpr uint32_t used_mark = 0x4B333255;

Block *free_blocks = nullptr;
bool begun = false;

size_t heap_bytes() {
    return size_t(heap_end - heap_start);
}

Block *at(Block *block, size_t offset) {
    return reinterpret_cast<Block *>(reinterpret_cast<uint8_t *>(block) + offset);
}

// The size of a block with room for so many bytes; 0 when there can be none.
size_t block_size(size_t bytes) {
    return bytes > heap_bytes() ? 0 : (bytes + grain - 1) / grain * grain + sizeof(Block);
}

Block *block_of(void *memory) {
    Block *block = static_cast<Block *>(memory) - 1;
    if (block->in_use != used_mark) {
        kube32::platform::end_with("freed memory that was not allocated");
    }
    return block;
}

// Where the list has, or would have, the first free block behind `block`; `before` is the one in front of it.
Block **link_behind(const Block *block, Block *&before) {
    Block **link = &free_blocks;
    before = nullptr;
    while (*link != nullptr && *link < block) {
        before = *link;
        link = &before->next;
    }
    return link;
}

void join_with_next(Block *block) {
    Block *next = block->next;
    if (next != nullptr && at(block, block->size) == next) {
        block->size += next->size;
        block->next = next->next;
    }
}

void give_back(Block *block) {
    Block *before;
    Block **link = link_behind(block, before);
    block->in_use = 0;
    block->next = *link;
    *link = block;
    join_with_next(block);
    if (before != nullptr) {
        join_with_next(before);
    }
}

// Gives back what a used block has beyond `size`.
void trim(Block *block, size_t size) {
    if (block->size > size) {
        Block *rest = at(block, size);
        rest->size = block->size - size;
        block->size = size;
        give_back(rest);
    }
}

// Takes `size` bytes off the free block that `link` leads to.
Block *take(Block **link, size_t size) {
    Block *block = *link;
    if (block->size > size) {
        Block *rest = at(block, size);
        rest->size = block->size - size;
        rest->in_use = 0;
        rest->next = block->next;
        *link = rest;
        block->size = size;
    } else {
        *link = block->next;
    }
    block->in_use = used_mark;
    return block;
}

// Whether a used block has become that large without moving.
bool grow(Block *block, size_t size) {
    Block *before;
    Block **link = link_behind(block, before);
    if (*link == nullptr || *link != at(block, block->size) || block->size + (*link)->size < size) {
        return false;
    }
    block->size += take(link, size - block->size)->size;
    return true;
}

// Who is asked to free something when nothing is found (std::set_new_handler).
std::new_handler on_shortage = nullptr;

void *needed(size_t bytes, size_t alignment = grain) {
    for (;;) {
        void *memory = aligned_alloc(alignment, bytes);
        if (memory != nullptr) {
            return memory;
        }
        if (on_shortage == nullptr) {
            kube32::platform::end_with("out of memory");
        }
        on_shortage();
    }
}

} // namespace

std::new_handler std::set_new_handler(std::new_handler handler) noexcept {
    return std::exchange(on_shortage, handler);
}

extern "C" {

void *malloc(size_t bytes) {
    if (!begun) {
        begun = true;
        free_blocks = reinterpret_cast<Block *>(heap_start);
        *free_blocks = {heap_bytes(), nullptr, 0, 0};
    }
    const size_t size = block_size(bytes);
    for (Block **link = &free_blocks; size != 0 && *link != nullptr; link = &(*link)->next) {
        if ((*link)->size >= size) {
            return take(link, size) + 1;
        }
    }
    return nullptr;
}

void free(void *memory) {
    if (memory != nullptr) {
        give_back(block_of(memory));
    }
}

void *calloc(size_t count, size_t bytes) {
    if (bytes != 0 && count > SIZE_MAX / bytes) {
        return nullptr;
    }
    void *memory = malloc(count * bytes);
    return memory == nullptr ? nullptr : memset(memory, 0, count * bytes);
}

void *realloc(void *memory, size_t bytes) {
    if (memory == nullptr) {
        return malloc(bytes);
    }
    Block *block = block_of(memory);
    const size_t size = block_size(bytes);
    if (size == 0) {
        return nullptr;
    }
    if (size <= block->size) {
        trim(block, size);
        return memory;
    }
    if (grow(block, size)) {
        return memory;
    }
    void *moved = malloc(bytes);
    if (moved != nullptr) {
        memcpy(moved, memory, std::min(bytes, block->size - sizeof(Block)));
        free(memory);
    }
    return moved;
}

// What is in front of the aligned place becomes a free block of its own.
void *aligned_alloc(size_t alignment, size_t bytes) {
    if (alignment <= grain) {
        return malloc(bytes);
    }
    if (alignment > heap_bytes() || bytes > heap_bytes()) {
        return nullptr;
    }
    void *memory = malloc(bytes + alignment);
    if (memory == nullptr) {
        return nullptr;
    }
    Block *block = block_of(memory);
    const size_t over = reinterpret_cast<uintptr_t>(memory) & (alignment - 1);
    if (over != 0) {
        Block *front = block;
        const size_t skipped = alignment - over;
        block = at(front, skipped);
        *block = {front->size - skipped, nullptr, used_mark, 0};
        front->size = skipped;
        give_back(front);
    }
    trim(block, block_size(bytes));
    return block + 1;
}
}

const std::nothrow_t std::nothrow{};

namespace kube32::platform {

uint64_t heap_used() {
    auto free_bytes = uint64_t(begun ? 0 : heap_end - heap_start);
    for (const Block *block = free_blocks; block != nullptr; block = block->next) {
        free_bytes += block->size;
    }
    return uint64_t(heap_end - heap_start) - free_bytes;
}

size_t heap_free_bytes() {
    return size_t(heap_end - heap_start) - size_t(heap_used());
}

bool heap_has_block(size_t bytes) {
    void *volatile block = std::malloc(bytes); // the compiler must not remove the call
    const bool is_there = block != nullptr;
    std::free(block);
    return is_there;
}

} // namespace kube32::platform

void *operator new(size_t size) {
    return needed(size);
}
void *operator new[](size_t size) {
    return needed(size);
}
void *operator new(size_t size, const std::nothrow_t &) noexcept {
    return malloc(size);
}
void *operator new[](size_t size, const std::nothrow_t &) noexcept {
    return malloc(size);
}
void *operator new(size_t size, std::align_val_t to) {
    return needed(size, size_t(to));
}
void *operator new[](size_t size, std::align_val_t to) {
    return needed(size, size_t(to));
}
void *operator new(size_t size, std::align_val_t to, const std::nothrow_t &) noexcept {
    return aligned_alloc(size_t(to), size);
}
void *operator new[](size_t size, std::align_val_t to, const std::nothrow_t &) noexcept {
    return aligned_alloc(size_t(to), size);
}
void operator delete(void *memory) noexcept {
    free(memory);
}
void operator delete[](void *memory) noexcept {
    free(memory);
}
void operator delete(void *memory, size_t) noexcept {
    free(memory);
}
void operator delete[](void *memory, size_t) noexcept {
    free(memory);
}
void operator delete(void *memory, const std::nothrow_t &) noexcept {
    free(memory);
}
void operator delete[](void *memory, const std::nothrow_t &) noexcept {
    free(memory);
}
void operator delete(void *memory, std::align_val_t) noexcept {
    free(memory);
}
void operator delete[](void *memory, std::align_val_t) noexcept {
    free(memory);
}
void operator delete(void *memory, size_t, std::align_val_t) noexcept {
    free(memory);
}
void operator delete[](void *memory, size_t, std::align_val_t) noexcept {
    free(memory);
}
