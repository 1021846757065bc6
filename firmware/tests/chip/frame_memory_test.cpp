// The slots for received Wi-Fi frames.
#include "platform/esp32s3/frame_memory.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <span>
#include <vector>

#include <malloc.h>

using namespace kube32;

TEST_CASE("twelve frames and the driver's blocks take no heap, and further ones do") {
    const size_t at_start = mallinfo2().uordblks;
    void *without_slots = board::allocate_for_driver(1700);
    CHECK(mallinfo2().uordblks > at_start);
    board::free_frame(without_slots);
    static uint8_t slow[7632], fast[8168];
    board::use_frame_memory(slow, fast);
    for (int round = 0; round < 2; round++) {
        std::vector<std::span<char>> blocks;
        blocks.reserve(32);
        const auto take = [&blocks](void *(*allocate)(size_t), size_t bytes) {
            blocks.emplace_back(static_cast<char *>(allocate(bytes)), bytes);
            std::ranges::fill(blocks.back(), char(blocks.size()));
        };
        for (const bool has_slots : {true, false}) {
            const size_t before = mallinfo2().uordblks;
            take(board::allocate_for_driver, 1700);
            if (round == 0) {
                take(board::allocate_driver_table, 4368);
            }
            for (int frame = 0; frame < 12; frame++) {
                take(board::allocate_frame, board::frame_slot_bytes);
            }
            const bool took_heap = mallinfo2().uordblks > before;
            CHECK(took_heap != has_slots);
        }
        char mark = 0;
        for (const std::span<char> block : blocks) {
            mark++;
            CHECK(std::ranges::count(block, mark) == std::ssize(block));
            board::free_frame(block.data());
        }
    }
}
