// The room for pods: pieces one behind the other, each with its size in front. There are few of them.
#include "kube32/base/memory.hpp"

#include "kube32/base/array.hpp"
#include "kube32/platform/mutex.hpp"

#include <cstdint>
#include <cstdlib>
#include <cstring>

namespace kube32::memory {

namespace {

struct Piece {
    uint32_t bytes; // with this head; a multiple of 8
    uint32_t is_used;
};

// Pods have one thread, but `new` may be in need on any. It is made with the first room, while there is
// memory, and lasts: `delete` is called to the end.
Mutex *mutex = nullptr;

uint8_t *room = nullptr;
size_t room_bytes = 0;

constexpr size_t least_rest = 64;

size_t whole(size_t bytes) {
    return (bytes + 7) / 8 * 8 + sizeof(Piece);
}

Piece *at(size_t offset) {
    return reinterpret_cast<Piece *>(room + offset);
}

bool is_in_pool(const void *block) {
    const auto place = reinterpret_cast<uintptr_t>(block);
    const auto begin = reinterpret_cast<uintptr_t>(room);
    return room != nullptr && place >= begin && place < begin + room_bytes;
}

// The first gap of this size, or the last one; `room_bytes` without any.
size_t find(size_t bytes, bool is_last) {
    size_t found = room_bytes;
    for (size_t offset = 0; offset < room_bytes; offset += at(offset)->bytes) {
        if (!at(offset)->is_used && at(offset)->bytes >= bytes && (is_last || found == room_bytes)) {
            found = offset;
        }
    }
    return found;
}

void *take(size_t bytes, bool is_last) {
    const size_t wanted = whole(bytes);
    size_t offset = bytes < room_bytes ? find(wanted, is_last) : room_bytes;
    if (offset == room_bytes) {
        return nullptr;
    }
    const size_t rest = at(offset)->bytes - wanted;
    if (rest >= least_rest && is_last) { // at the end of the gap
        at(offset)->bytes = uint32_t(rest);
        offset += rest;
        *at(offset) = {uint32_t(wanted), 0};
    } else if (rest >= least_rest) {
        *at(offset + wanted) = {uint32_t(rest), 0};
        at(offset)->bytes = uint32_t(wanted);
    }
    at(offset)->is_used = 1;
    return at(offset) + 1;
}

size_t largest_gap() {
    size_t most = 0;
    for (size_t offset = 0; offset < room_bytes; offset += at(offset)->bytes) {
        most = !at(offset)->is_used && at(offset)->bytes > most ? at(offset)->bytes : most;
    }
    return most < sizeof(Piece) ? 0 : most - sizeof(Piece);
}

// Gaps that lie beside each other become one.
void join_gaps() {
    for (size_t offset = 0; offset < room_bytes;) {
        const size_t next = offset + at(offset)->bytes;
        if (next < room_bytes && !at(offset)->is_used && !at(next)->is_used) {
            at(offset)->bytes += at(next)->bytes;
        } else {
            offset = next;
        }
    }
}

} // namespace

void open_pod_room(size_t bytes) {
    if (mutex == nullptr) {
        mutex = new Mutex;
    }
    const Guard guard(*mutex);
    if (room != nullptr && (at(0)->is_used || at(0)->bytes != room_bytes)) {
        return; // `new` has been there, and somebody still uses it
    }
    std::free(room);
    room_bytes = bytes / 8 * 8;
    room = room_bytes == 0 ? nullptr : static_cast<uint8_t *>(std::malloc(room_bytes));
    if (room == nullptr) {
        room_bytes = 0;
    } else {
        *at(0) = {uint32_t(room_bytes), 0};
    }
}

void *take_for_pod(size_t bytes) {
    if (room == nullptr) {
        return std::calloc(bytes, 1);
    }
    const Guard guard(*mutex);
    void *taken = take(bytes, false);
    return taken == nullptr ? nullptr : std::memset(taken, 0, bytes);
}

void *grow_for_pod(void *taken, size_t bytes) {
    const Guard guard(*mutex);
    if (bytes >= room_bytes) {
        return nullptr;
    }
    Piece *own = static_cast<Piece *>(taken) - 1;
    const size_t had = own->bytes - sizeof(Piece);
    const size_t wanted = whole(bytes);
    // The span of the block with the gaps on both sides.
    size_t begin = size_t(reinterpret_cast<uint8_t *>(own) - room);
    size_t end = begin + own->bytes;
    end += end < room_bytes && !at(end)->is_used ? at(end)->bytes : 0;
    for (size_t offset = 0; offset < begin; offset += at(offset)->bytes) {
        begin = !at(offset)->is_used && offset + at(offset)->bytes == begin ? offset : begin;
    }
    if (end - begin < wanted) {
        void *moved = take(bytes, false);
        if (moved != nullptr) {
            std::memcpy(moved, taken, had);
            own->is_used = 0;
            join_gaps();
        }
        return moved;
    }
    if (at(begin) != own) {
        std::memmove(at(begin) + 1, taken, had);
    }
    if (const size_t rest = end - begin - wanted; rest >= least_rest) {
        end -= rest;
        *at(end) = {uint32_t(rest), 0};
    }
    *at(begin) = {uint32_t(end - begin), 1};
    return at(begin) + 1;
}

size_t pod_pool_bytes() {
    return room_bytes;
}

size_t pod_pool_free_bytes() {
    if (room == nullptr) {
        return 0;
    }
    const Guard guard(*mutex);
    size_t sum = 0;
    for (size_t offset = 0; offset < room_bytes; offset += at(offset)->bytes) {
        sum += at(offset)->is_used ? 0 : at(offset)->bytes;
    }
    return sum;
}

void *take_in_need(size_t bytes) {
    if (room == nullptr) {
        return nullptr;
    }
    const Guard guard(*mutex);
    return take(bytes, true);
}

void give_back(void *taken) {
    if (!is_in_pool(taken)) {
        std::free(taken);
        return;
    }
    const Guard guard(*mutex);
    (static_cast<Piece *>(taken) - 1)->is_used = 0;
    join_gaps();
}

size_t largest_for_pod() {
    if (room == nullptr) {
        return 0;
    }
    const Guard guard(*mutex);
    return largest_gap();
}

size_t largest_beside_pod(size_t stack_bytes, size_t memory_bytes) {
    if (room == nullptr) {
        return 0;
    }
    const Guard guard(*mutex);
    void *const blocks[] = {take(stack_bytes, false), take(memory_bytes, false)};
    const size_t largest = blocks[0] != nullptr && blocks[1] != nullptr ? largest_gap() : 0;
    for (void *block : blocks) {
        if (block != nullptr) {
            (static_cast<Piece *>(block) - 1)->is_used = 0;
        }
    }
    join_gaps();
    return largest;
}

} // namespace kube32::memory

namespace kube32 {

// Large blocks prefer the pool: the heap's few large gaps hold the reserve and the buffers of TLS.
void *ScratchAllocator::resize(void *block, size_t old_bytes, size_t bytes) {
    constexpr size_t small_bytes = 1024;
    const bool was_in_pool = memory::is_in_pool(block);
    if (void *grown = was_in_pool            ? memory::grow_for_pod(block, bytes)
                      : bytes <= small_bytes ? std::realloc(block, bytes)
                                             : nullptr) {
        return grown;
    }
    void *moved = was_in_pool ? std::malloc(bytes) : memory::take_in_need(bytes);
    if (moved == nullptr) {
        return was_in_pool ? nullptr : std::realloc(block, bytes);
    }
    if (block != nullptr) {
        std::memcpy(moved, block, old_bytes);
        release(block);
    }
    return moved;
}

void *BorrowingAllocator::resize(void *block, size_t old_bytes, size_t bytes) {
    void *moved = memory::take_or_borrow(bytes);
    if (moved != nullptr && block != nullptr) {
        std::memcpy(moved, block, old_bytes);
        release(block);
    }
    return moved;
}

void ScratchAllocator::release(void *block) {
    memory::give_back(block);
}

} // namespace kube32
