// The block that is held back.
#include "kube32/base/memory.hpp"

#include <atomic>
#include <cstdlib>
#include <initializer_list>
#include <new>

namespace kube32::memory {

namespace {

std::atomic<size_t> wanted_bytes = 0;
std::atomic<size_t> held_bytes = 0;
std::atomic<void *> held = nullptr;
std::atomic<bool> is_reserve_shared = false;
LastResort last_resort = nullptr; // set and called by one thread
void *last_resort_context = nullptr;

// Texts up to here grow without a question: the block is there for them.
constexpr size_t small_text = 2048;

// Called by `new` when it finds nothing; then it tries again.
void give_free() {
    void *block = held.exchange(nullptr);
    if (block == nullptr) {
        std::set_new_handler(nullptr); // the next try ends the program, as it has to
    }
    std::free(block);
}

// Holds a block of this size in place of the one that is there.
bool hold(size_t bytes) {
    std::free(held.exchange(nullptr));
    void *block = std::malloc(bytes);
    if (block == nullptr) {
        return false;
    }
    held_bytes = bytes;
    std::free(held.exchange(block));
    std::set_new_handler(give_free);
    return true;
}

bool is_free(size_t bytes) {
    // The compiler would see that the block is not used, and leave the question out.
    void *volatile piece = std::malloc(bytes);
    const bool is_there = piece != nullptr || bytes == 0;
    std::free(piece);
    return is_there;
}

} // namespace

void hold_back(size_t bytes) {
    wanted_bytes = bytes;
    std::free(held.exchange(nullptr));
    std::set_new_handler(nullptr);
    if (bytes != 0) {
        hold(bytes);
    }
}

void share_reserve(bool is_shared) {
    is_reserve_shared = is_shared;
    if (is_shared && held != nullptr && held_bytes == wanted_bytes) {
        hold(wanted_bytes / 2);
    }
}

void recover() {
    if (held != nullptr && held_bytes == wanted_bytes) {
        return;
    }
    for (const size_t part :
         {wanted_bytes / (is_reserve_shared ? 2 : 1), wanted_bytes / 2, wanted_bytes / 4}) {
        if (part == 0 || (held != nullptr && held_bytes >= part) || hold(part)) {
            return;
        }
    }
}

bool lend() {
    void *block = held.exchange(nullptr);
    std::free(block);
    return block != nullptr;
}

bool has_room_for(std::string &text, size_t more) {
    const size_t wanted = text.size() + more;
    if (wanted <= text.capacity() || wanted <= small_text) {
        return true;
    }
    const size_t room = wanted + wanted / 4;
    if (!has_room(Work::keeps, room)) {
        return false;
    }
    // `text.reserve` would double the capacity, which is more than was checked.
    std::string larger;
    larger.reserve(room);
    larger += text;
    text.swap(larger);
    return true;
}

bool ask_last_resort() {
    return last_resort != nullptr && last_resort(last_resort_context);
}

void set_last_resort(LastResort give, void *context) {
    last_resort = give;
    last_resort_context = context;
}

bool has_room(Work work, size_t bytes) {
    const size_t wanted = wanted_bytes;
    if (wanted == 0) {
        return is_free(bytes);
    }
    if (!is_reserve_shared && ((held != nullptr && held_bytes == wanted) || hold(wanted))) {
        // With what grows, tables grow that cannot say no.
        if (is_free(bytes + (work == Work::grows ? wanted / 4 : 0))) {
            return true;
        }
        if (work == Work::grows) {
            return false;
        }
    }
    for (const size_t part : {wanted / 2, wanted / 4}) {
        if (hold(part) && is_free(bytes)) {
            return work == Work::keeps;
        }
    }
    return false;
}

} // namespace kube32::memory
