// The code that all functions of a module share: entry and exit, calls to C++, traps, exact bounds checks,
// and short copies.
#pragma once

#include "conventions.hpp"

#include "kube32/wasm/trap.hpp"

namespace kube32::wasm::native {

// A load or store, apart from its address.
struct AccessKind {
    static constexpr unsigned count = 16;
    uint8_t bytes;
    bool is_store;
    bool wraps; // the address is a sum modulo 2^32, as opposed to an address with an offset

    constexpr unsigned number() const { return unsigned(__builtin_ctz(bytes)) << 2 | is_store << 1 | wraps; }
    static bool is_load(unsigned number) { return (number & 2) == 0; }
};

// Where each routine begins in the file.
class Routines {
  public:
    // They are the same in every file, at an aligned address.
    static Bytes code();
    static Routines at(uint32_t address);
    // `kind` is an AccessKind's number.
    void emit_thunk(Assembler &out, unsigned kind, uint32_t offset, bool tries_constants) const;

    uint32_t start;   // a windowed function: void (void *owner, serve)
    uint32_t enter;   // calls the outermost function, whose address is in ACC
    uint32_t entered; // where that function returns to
    uint32_t compute; // ACC is an op of `far`, whose operands are in the execution
    uint32_t slow;    // TEMP is a slow op, and ACC the slot of its operands
    uint32_t grow;    // the same for one that may move the memory or a table
    uint32_t copy;    // for memory.copy and memory.fill; ACC is the slot of their operands
    uint32_t fill;
    uint32_t poll;
    uint32_t host;     // ACC is the import
    uint32_t overflow; // TEMP is the return address of the call that failed
    uint32_t unreachable;
    uint32_t outside;
    uint32_t divide_by_zero;
    uint32_t integer_overflow;
    uint32_t frame_check; // continues as bytecode unless TEMP bytes of memory follow the address in ACC
    uint32_t indirect;    // ACC is the index in table 0, and TEMP the type
    uint32_t table_jump;  // continues at the entry ACC after its return address
    // By AccessKind::number. TEMP is MEMORY plus the address, and LIMIT the offset. They trap, or return with
    // TEMP plus the offset pointing at the bytes.
    std::array<uint32_t, AccessKind::count> exact;

  private:
    struct Image;
    static const Image &image();

    // --- routines_calls.hpp
    enum class Moves : uint8_t { nothing, memory, memory_and_table };
    constexpr void emit_calls(Assembler &out);
    constexpr void emit_slow(Assembler &out, Moves moves) const;
    constexpr void emit_return(Assembler &out, Moves moves) const;
    // --- routines_bulk.hpp
    constexpr void emit_copy(Assembler &out);
    constexpr void emit_fill(Assembler &out);
    constexpr uint32_t emit_fallback(Assembler &out, unsigned op) const;
    // --- routines.cpp
    constexpr void emit(Assembler &out);
    constexpr void emit_frame_check(Assembler &out);
    constexpr void emit_boundary(Assembler &out);
    constexpr void emit_traps(Assembler &out);
    constexpr void emit_indirect(Assembler &out);
    constexpr void emit_exact(Assembler &out, AccessKind kind);
    constexpr uint32_t emit_request(Assembler &out, Request what) const;
    constexpr uint32_t emit_trap(Assembler &out, Trap why) const;

    uint32_t serve_; // TEMP is the request
    uint32_t trap_;
    uint32_t attend_;
    uint32_t slow_at_; // like `slow`, with the address of the operands in MEMORY
};

constexpr uint32_t aligned_label(Assembler &out) {
    out.align();
    return out.here();
}

// Of a register in the context.
constexpr uint32_t place_of(Register which) {
    return offsetof(Context, registers) + sizeof(uint32_t) * which;
}

// For a routine that has overwritten MEMORY and LIMIT.
constexpr void return_with_memory(Assembler &out) {
    out.load(MEMORY, CONTEXT, offsetof(Context, memory));
    out.load(LIMIT, CONTEXT, offsetof(Context, limit));
    out.ret();
}

} // namespace kube32::wasm::native
