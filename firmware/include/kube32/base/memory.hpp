// What happens when the heap gives no more.
//
// The library's containers cannot say so: without exceptions `new` ends the program. So a block of memory is
// held back. When `new` finds nothing, the block is given free, once, and what is under way comes to its end
// with it. What begins asks first, and is refused until the block is back. Large pieces are taken by
// `malloc`, which can say no, or asked for by `has_room_for`. Should all that not do, `new` takes from the
// room for pods, and as a last resort a pod loses its memory (new.cpp).
#pragma once

#include <cstddef>
#include <string>

namespace kube32::memory {

// Holds `bytes` back from now on, 0: nothing. In a fragmented heap the reserve consists of several segments.
void hold_back(size_t bytes);
// Takes the block back once there is room for it. Cheap while it is whole.
void recover();

// Gives the block free for what can neither be refused nor use `new`; false when it is gone already.
bool lend();
// The same, but only if `take_or_borrow` would fail for this size.
void lend_unless_free(size_t bytes);
// `malloc` for a buffer that is released soon, or with its pod. On a board without PSRAM, one that finds no
// gap in the heap comes from the pod pool. Release it with `give_back`.
void *take_or_borrow(size_t bytes);

// While set, half of the block is left free and work that grows is refused. For the network driver, whose
// failing `malloc` does not release the block as `new` does.
void share_reserve(bool is_shared);

enum class Work {
    grows, // it leaves more in memory than was there before
    keeps, // it does not: a part of the block will do, or nothing could ever be deleted
};

// Whether work may begin that takes `bytes` in one piece.
bool has_room(Work work, size_t bytes);
// Whether work may begin that grows by `bytes` in total, and needs no large block.
bool has_room_for_small_blocks(size_t bytes);
// The same for what `new` allocates. Tiny gaps count too while the pod pool can take the few larger blocks.
bool has_room_for_records(size_t bytes);

// Makes room for `more` bytes behind a text that may become large. False: it must not grow.
bool has_room_for(std::string &text, size_t more);

// The room for the memories and stacks of pods: one piece of the heap, so that small things which stay do not
// cut it up. Without one they are anywhere. It stays as it is while something is in it.
void open_pod_room(size_t bytes); // 0: closes it
void *take_for_pod(size_t bytes); // all zero; nullptr without room
void give_back(void *taken);      // also what `new` took there
// Enlarges a block of the pool, which may move it. The new bytes are undefined. nullptr: it stays as it is.
void *grow_for_pod(void *taken, size_t bytes);
size_t pod_pool_bytes(); // 0: there is no pool
size_t pod_pool_free_bytes();
// The largest piece that a pod would get; 0 where nobody knows.
size_t largest_for_pod();
// The same after a pod has taken its stack and memory, which may fit a smaller gap. 0 if they do not fit.
size_t largest_beside_pod(size_t stack_bytes, size_t memory_bytes);

// A piece at the end of that room, for `new` when nothing else is left; nullptr when pods have all of it.
void *take_in_need(size_t bytes);
// What makes room there then; false when it can not. It must not allocate. nullptr: none.
using LastResort = bool (*)(void *context);
void set_last_resort(LastResort give, void *context);
bool ask_last_resort();

} // namespace kube32::memory
