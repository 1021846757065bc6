// The heap of the machine, counted as a board's (kube32/platform/heap.hpp). These functions stand in the
// place of the C library's, for the whole program: its C++ library calls them too.
#include "kube32/platform/heap.hpp"

#include "kube32/base/pod_pool.hpp"
#include "kube32/generated/board_heap.hpp"
#include "kube32/platform/files.hpp"
#include "region.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <cstdlib>
#include <cstring>

#include <pthread.h>

extern "C" {
// glibc's own, under the names that it has for whoever replaces them.
void *__libc_malloc(size_t);
void *__libc_memalign(size_t, size_t);
void __libc_free(void *);
int __real_main(int, char **);
}

namespace kube32::heap {

namespace {

// In front of each block.
struct alignas(16) Header {
    size_t bytes;   // that were asked for
    Piece *piece;   // where it lies on the board; nullptr when there is none
    uint32_t front; // from the machine's block to what was given out
    bool counted;
};

pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
struct Lock {
    Lock() { pthread_mutex_lock(&mutex); }
    ~Lock() { pthread_mutex_unlock(&mutex); }
};

// All below is guarded by `mutex`.
constinit Use now{0, 0, 0, 0, 0, 0, unlimited, 0};
constinit size_t most = unlimited;
constinit uint64_t fails_from = 0;
constinit uint64_t fails_before = 0;
constinit uint64_t fails_each = 0; // one of so many, or of twice as many
constinit uint64_t fails_next = 0;
constinit uint64_t fails_seed = 1;
// Internal RAM has several regions, of which the first is the largest. The last one here is external RAM.
constinit Region regions[std::size(board::internal_region_bytes) + 1];
constexpr Region &internal = regions[0];
constexpr Region &external = regions[std::size(regions) - 1];

constinit bool begun = false; // what the libraries allocate before main is not the board's
constinit thread_local int off_board = 0;
constinit thread_local size_t off_board_from = unlimited;
constinit thread_local int rare_failures = 0;
constinit thread_local size_t checked_bytes = 0; // the last block that was asked about, until `new` takes it

#ifdef KUBE32_WIFI_MODEL
constexpr size_t frame_bytes = board::wifi_buffer_bytes; // wifi.cpp allocates from them
#else
constexpr size_t frame_bytes = 0;
#endif

// ESP-IDF's allocator aligns to 4, gives 12 at least and has 4 bytes in front of a block.
constexpr size_t cost(size_t bytes) {
    return std::max<size_t>(12, (bytes + 3) / 4 * 4) + 4;
}

// Where ESP-IDF puts it: small blocks into the first internal region that has a gap, others into external
// RAM, and where there is none left, into the other.
Piece *place(size_t bytes) {
    Piece *piece = bytes > board::always_internal_bytes ? external.take(bytes) : nullptr;
    for (Region &region : regions) {
        piece = piece != nullptr ? piece : region.take(bytes);
    }
    return piece;
}

size_t limit_left() {
    return most == unlimited ? unlimited : most - std::min(most, now.live);
}

size_t gaps_bytes() {
    size_t sum = 0;
    for (const Region &region : regions) {
        sum += region.gaps_bytes();
    }
    return sum;
}

void add(size_t bytes) {
    now.least_free = std::min(now.least_free, gaps_bytes());
    now.live += cost(bytes);
    now.peak = std::max(now.peak, now.live);
    now.largest = std::max(now.largest, bytes);
}

// Whether the next allocation fails because somebody wants it to.
bool is_to_fail() {
    const uint64_t number = ++now.allocated;
    if (rare_failures != 0 && number % 512 != 0) {
        fails_next++;
    }
    if (fails_each != 0 && number >= fails_next) {
        fails_seed = fails_seed * 6364136223846793005u + 1442695040888963407u;
        fails_next = number + fails_each + (fails_seed >> 33) % fails_each;
        return true;
    }
    return number >= fails_from && number < fails_before;
}

// Whether the board has room for a block, which then has its place in `piece`.
bool take(size_t bytes, Piece *&piece) {
    const Lock lock;
    if (is_to_fail() || now.live + cost(bytes) > most) {
        return false;
    }
    if (internal.is_open()) {
        piece = place(bytes);
        if (piece == nullptr) {
            return false;
        }
    }
    add(bytes);
    now.blocks++;
    return true;
}

void give(size_t bytes, Piece *piece) {
    const Lock lock;
    now.live -= cost(bytes);
    now.blocks--;
    if (piece != nullptr) {
        piece->region->give(piece);
    }
}

// Whether a block has another size now without moving on the board.
bool resize(const Header &header, size_t bytes) {
    if (bytes > header.bytes && header.piece == nullptr) {
        return false; // nobody knows whether it could grow where it lies: it moves, and both live for a
                      // moment
    }
    const Lock lock;
    if (bytes > header.bytes) {
        const size_t more = cost(bytes) - cost(header.bytes);
        if (is_to_fail() || now.live + more > most) {
            return false;
        }
    }
    if (header.piece != nullptr && !header.piece->region->resize(header.piece, bytes)) {
        return false;
    }
    now.live -= cost(header.bytes);
    add(bytes);
    return true;
}

Header *header_of(void *memory) {
    return static_cast<Header *>(memory) - 1;
}

// A block of the machine, with its header.
void *machine_block(const Header &header, size_t alignment) {
    const size_t bytes = header.bytes + header.front;
    void *block = alignment > alignof(Header) ? __libc_memalign(alignment, bytes) : __libc_malloc(bytes);
    if (block == nullptr) {
        return nullptr;
    }
    void *memory = static_cast<uint8_t *>(block) + header.front;
    *header_of(memory) = header;
    return memory;
}

void *allocate(size_t bytes, size_t alignment) {
    Header header{bytes, nullptr, uint32_t(std::max(sizeof(Header), alignment)),
                  begun && off_board == 0 && bytes < off_board_from};
    void *memory = nullptr;
    if (bytes <= SIZE_MAX / 2 && (!header.counted || take(bytes, header.piece))) {
        memory = machine_block(header, alignment);
        if (memory == nullptr && header.counted) {
            give(bytes, header.piece);
        }
    }
    if (memory == nullptr) {
        errno = ENOMEM;
    }
    return memory;
}

void release(void *memory) {
    const Header header = *header_of(memory);
    if (header.counted) {
        give(header.bytes, header.piece);
    }
    __libc_free(static_cast<uint8_t *>(memory) - header.front);
}

// A block that stays in its place on the board may still move on the machine.
void *reallocate(void *memory, size_t bytes) {
    const Header old = *header_of(memory);
    if (old.counted && bytes <= SIZE_MAX / 2 && resize(old, bytes)) {
        Header header = old;
        header.bytes = bytes;
        if (bytes <= old.bytes) {
            *header_of(memory) = header;
            return memory;
        }
        header.front = sizeof(Header);
        if (void *moved = machine_block(header, 1)) {
            std::memcpy(moved, memory, old.bytes);
            __libc_free(static_cast<uint8_t *>(memory) - old.front);
            return moved;
        }
        std::abort(); // the machine itself has no memory left
    }
    void *moved = allocate(bytes, 1);
    if (moved != nullptr) {
        std::memcpy(moved, memory, std::min(old.bytes, bytes));
        release(memory);
    }
    return moved;
}

// A chip without PSRAM lets mbedTLS take its large blocks from the pod pool (net/tls_buffers.hpp). This
// machine's mbedTLS accepts no allocator, and nothing else in a node asks `calloc` for such blocks.
constinit std::array<std::atomic<void *>, 8> tls_blocks{};

bool is_tls_block([[maybe_unused]] size_t bytes) {
#ifdef KUBE32_WIFI_MODEL
    return board::external_heap_bytes == 0 && begun && off_board == 0 && bytes >= 1024 &&
           bytes < off_board_from;
#else
    return false;
#endif
}

void *take_tls_block(size_t bytes) {
    void *block = memory::take_briefly(bytes);
    for (std::atomic<void *> &slot : tls_blocks) {
        if (void *unused = nullptr; slot.compare_exchange_strong(unused, block)) {
            return block;
        }
    }
    memory::give_back(block);
    return allocate(bytes, 1);
}

// False if it is no such block.
bool give_back_tls_block(void *block) {
    for (std::atomic<void *> &slot : tls_blocks) {
        if (slot == block) {
            slot = nullptr;
            memory::give_back(block);
            return true;
        }
    }
    return false;
}

} // namespace

Use use() {
    const Lock lock;
    Use result = now;
    for (const Region &region : regions) {
        result.largest_gap = std::max(result.largest_gap, region.largest_gap());
    }
    return result;
}

void begin_peak() {
    const Lock lock;
    now.peak = now.live;
    now.largest = 0;
}

void note_new(size_t bytes) {
    if (off_board != 0 || memory::pod_pool_free_bytes() == memory::pod_pool_bytes()) { // no pod is at risk
        return;
    }
    if (bytes > checked_bytes + 1) { // a string has a terminator
        const Lock lock;
        now.largest_unchecked = std::max(now.largest_unchecked, bytes);
    } else if (bytes >= checked_bytes) {
        checked_bytes = 0;
    }
}

void limit(size_t bytes) {
    const Lock lock;
    most = bytes;
}

void fail_at(uint64_t number, uint64_t count) {
    const Lock lock;
    fails_from = number == 0 ? 0 : now.allocated + number;
    fails_before = number == 0 ? 0 : fails_from + count;
}

OffBoard::OffBoard() {
    off_board++;
}

OffBoard::~OffBoard() {
    off_board--;
}

LargeOffBoard::LargeOffBoard(size_t bytes) {
    off_board_from = bytes;
}

LargeOffBoard::~LargeOffBoard() {
    off_board_from = unlimited;
}

RareFailures::RareFailures() {
    rare_failures++;
}

RareFailures::~RareFailures() {
    rare_failures--;
}

} // namespace kube32::heap

namespace kube32::platform {

uint64_t heap_used() {
    return heap::use().live;
}

uint64_t heap_largest_free() {
    return heap::use().largest_gap;
}

size_t heap_free_bytes() {
    const heap::Lock lock;
    return std::min(heap::internal.is_open() ? heap::gaps_bytes() : heap::unlimited, heap::limit_left());
}

bool heap_has_block(size_t bytes) {
    heap::checked_bytes = bytes;
    const heap::Lock lock;
    const auto fits = [bytes](const heap::Region &region) { return region.find(bytes) != nullptr; };
    return bytes <= SIZE_MAX / 2 && heap::cost(bytes) <= heap::limit_left() &&
           (!heap::internal.is_open() || std::ranges::any_of(heap::regions, fits));
}

} // namespace kube32::platform

using namespace kube32;
using namespace kube32::heap;

extern "C" {

void *malloc(size_t bytes) {
    return allocate(bytes, 1);
}

void free(void *memory) {
    if (memory != nullptr && !give_back_tls_block(memory)) {
        release(memory);
    }
}

void *calloc(size_t count, size_t bytes) {
    if (bytes != 0 && count > SIZE_MAX / bytes) {
        errno = ENOMEM;
        return nullptr;
    }
    void *memory = is_tls_block(count * bytes) ? take_tls_block(count * bytes) : allocate(count * bytes, 1);
    return memory == nullptr ? nullptr : std::memset(memory, 0, count * bytes);
}

void *realloc(void *memory, size_t bytes) {
    return memory == nullptr ? malloc(bytes) : reallocate(memory, bytes);
}

void *memalign(size_t alignment, size_t bytes) {
    return allocate(bytes, alignment);
}

void *aligned_alloc(size_t alignment, size_t bytes) {
    return allocate(bytes, alignment);
}

int posix_memalign(void **memory, size_t alignment, size_t bytes) {
    *memory = allocate(bytes, alignment);
    return *memory == nullptr ? ENOMEM : 0;
}

size_t malloc_usable_size(void *memory) {
    return memory == nullptr ? 0 : header_of(memory)->bytes;
}

// In the place of main: the board begins here.
int __wrap_main(int argc, char **argv) {
    for (size_t i = 0; i < std::size(board::internal_region_bytes) && board::internal_heap_bytes != 0; i++) {
        const size_t bytes = board::internal_region_bytes[i];
        const bool is_largest = i == 0;
        regions[i].open(bytes + (is_largest ? frame_bytes : 0),
                        bytes + (is_largest ? board::internal_taken_bytes : 0));
    }
    if (board::external_heap_bytes != 0) {
        external.open(board::external_heap_bytes, board::external_heap_bytes);
    }
    // For programs that are tried as a whole: KUBE32_FAILING_ALLOCATIONS=1000 lets one of 1000 to 2000 fail.
    if (const char *each = std::getenv("KUBE32_FAILING_ALLOCATIONS")) {
        fails_next = fails_each = std::strtoull(each, nullptr, 10);
    }
    begun = true;
    return __real_main(argc, argv);
}
}
