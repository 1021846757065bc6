// What generated code, its shared routines and the runtime agree on: registers, the context and the file.
#pragma once

#include "assembler.hpp"

#include <array>
#include <cstddef>

namespace kube32::wasm::native {

// --- registers
//
// Native code stays in one register window, and calls with `call0`. It calls `serve` with `callx12`, which
// overwrites only the last four registers. Those are scratch registers, or can be loaded from the context.
inline constexpr Register SPARE = a0; // scratch, and the return address
inline constexpr Register CONTEXT = a1;
inline constexpr Register FIRST_PINNED = a2;
inline constexpr Register FRAME = a9;
inline constexpr Register RECORD = a10; // the next free CallRecord
inline constexpr Register FUEL = a11;
inline constexpr Register MEMORY = a12;
inline constexpr Register LIMIT = a13; // `margin` bytes of memory follow any address below it
inline constexpr Register ACC = a14;   // the low word of the accumulator
inline constexpr Register TEMP = a15;  // scratch, and the pointer of a memory access

// Each function keeps its most used slots in these registers. It saves the first in the second word of its
// call record, and each other in the slot of the register before, so frames are no larger than the
// interpreter's.
inline constexpr unsigned pinned_registers = FRAME - FIRST_PINNED;
using PinnedSlots = std::array<uint8_t, pinned_registers>;
inline constexpr uint8_t no_slot = 0xFF;
// Only the first slots of a frame can be pinned, and only their bounds checks are remembered.
inline constexpr unsigned tracked_slots = 64;

// One comparison with LIMIT covers an offset below 256 and an access of 8 bytes.
inline constexpr uint32_t margin = 264;
inline constexpr unsigned cached_globals = 2;
inline constexpr uint32_t record_bytes = 8;
inline constexpr uint32_t record_save_offset = 4;

// It lies on the C stack while native code runs. The first 16 words are reached by shorter instructions.
struct Context {
    uint32_t high;                               // word of the accumulator
    std::array<uint32_t, cached_globals> global; // the low words of the first globals
    std::array<uint32_t, 2> operand;             // the immediates of a slow op
    uint32_t memory;
    uint32_t limit;
    uint32_t constants;
    uint32_t constants_origin; // `memory` plus `constants_address`
    uint32_t constants_limit;  // `margin` bytes of the segment follow any position below it
    uint32_t globals;
    uint32_t execution;
    uint32_t far_operands; // x and y of the execution
    uint32_t table;
    uint32_t table_size;
    uint32_t file_data; // the file on the data bus
    uint32_t file_code; // and on the instruction bus
    uint32_t memory_bytes;
    uint32_t constants_address;
    uint32_t constants_bytes;
    uint32_t far;      // the interpreter's function
    uint32_t activity; // the address of that word
    uint32_t activity_mark;
    uint32_t serve; // uint32_t (Context &, int32_t request); not 0 leaves native code
    uint32_t owner;
    uint32_t caller; // the return address into the firmware
    std::array<uint32_t, 16> registers;
};

// What native code asks of `serve`.
enum Request : int8_t {
    request_begin = -1,   // fill in the context
    request_suspend = -2, // keep the registers, because native code is left
    request_finish = -3,  // the outermost function has returned
    request_poll = -4,
    request_attend = -5,   // a C++ function has set the execution's trap, or moved the memory
    request_trap = -6,     // ACC is the Trap
    request_bytecode = -7, // the code assumes what does not hold, so the interpreter must continue
};

// --- the file
//
// It holds an Entry for each function and one for the routines, then the functions, the routines, a stub for
// each import, the thunks, and padding. All of it is position-independent.
struct Entry {
    uint32_t offset;
    uint32_t type;
};

// A function begins with its literals. Its exits for a poll and for a full stack then precede its entry.
inline constexpr uint32_t exits_bytes = 12;
// The two instructions at which a loop or a function uses fuel.
inline constexpr uint32_t fuel_check_bytes = 5;

// A thunk gives the offset of an access to the routine that checks it exactly.
inline constexpr uint32_t thunk_bytes = 8;
// In a module with a constant segment, that of a load with a small offset first tries the segment.
inline constexpr uint32_t constant_thunk_bytes = 28;
inline constexpr uint32_t constant_thunk_offsets = 64;
inline constexpr uint32_t thunk_offsets = 2048;
inline constexpr uint32_t most_thunks = 8192;
// An entry of a br_table is a jump and one unused byte.
inline constexpr uint32_t case_bytes = 4;
inline constexpr uint32_t import_stub_bytes = 12;
// The CPU may fetch this far beyond the last instruction, and the flash after a file may not be mapped.
inline constexpr uint32_t prefetch_bytes = 16;

// The reach of `j`, and that of `call0`.
inline constexpr uint32_t most_function_bytes = 127 << 10;
inline constexpr uint32_t most_file_bytes = 512 << 10;

} // namespace kube32::wasm::native
