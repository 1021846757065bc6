// The code that all functions of a module share: entry and exit, calls to C++, traps and exact bounds checks.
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

    unsigned number() const { return unsigned(__builtin_ctz(bytes)) << 2 | is_store << 1 | wraps; }
};

// Where each routine begins in the file.
class Routines {
  public:
    // Also when the assembler only measures.
    void emit(Assembler &out, bool has_constants);

    uint32_t start;   // a windowed function: void (void *owner, serve)
    uint32_t enter;   // calls the outermost function, whose address is in ACC
    uint32_t entered; // where that function returns to
    uint32_t serve;   // TEMP is the request
    uint32_t compute; // TEMP is an op that cannot trap
    uint32_t poll;
    uint32_t host;     // ACC is the import
    uint32_t overflow; // TEMP is the return address of the call that failed
    uint32_t unreachable;
    uint32_t outside;
    uint32_t divide_by_zero;
    uint32_t integer_overflow;
    uint32_t indirect;   // ACC is the index in table 0, and TEMP the type
    uint32_t table_jump; // continues TEMP bytes after its return address
    // By AccessKind::number. TEMP is MEMORY plus the address, and LIMIT the offset. They trap, or return with
    // TEMP plus the offset pointing at the bytes.
    std::array<uint32_t, AccessKind::count> exact;

  private:
    void emit_boundary(Assembler &out);
    void emit_traps(Assembler &out);
    void emit_indirect(Assembler &out);
    void emit_exact(Assembler &out, AccessKind kind, bool reads_constants);
    uint32_t emit_trap(Assembler &out, Trap why) const;

    uint32_t trap_;
};

} // namespace kube32::wasm::native
