// Decodes the Xtensa instructions that generated functions may contain. It shares nothing with the assembler,
// so that a mistake in one is not repeated in the other.
#pragma once

#include "kube32/base/bytes.hpp"

#include <cstdint>

namespace kube32::core {

struct MachineInstruction {
    enum Kind : uint8_t {
        illegal,
        no_effect,       // on the address registers and on memory
        other,           // writes `to`
        constant,        // to = number
        literal,         // to = the word at `target`
        add_constant,    // to = s + number
        move,            // to = s
        add,             // to = s + t
        subtract,        // to = s - t
        divide,          // by t
        load,            // to = `bytes` at s + number
        store,           // `bytes` of t to s + number
        branch,          // to `target`, under a condition that is not one of the next
        branch_if_below, // s < t, unsigned
        branch_unless_below,
        branch_if_below_number,
        branch_if_zero, // s
        branch_unless_zero,
        jump,
        call,
        ret,
    };
    Kind kind = illegal;
    uint8_t length = 3;
    uint8_t to = 0;
    uint8_t s = 0;
    uint8_t t = 0;
    uint8_t bytes = 0;
    uint16_t reads = 0; // a bit for each address register among its operands
    int32_t number = 0;
    uint32_t target = 0;

    bool is_branch() const { return kind >= branch && kind < jump; }
};

// The instruction at an offset of the file. It is illegal if it does not lie in the file.
MachineInstruction decode_xtensa(Bytes file, uint32_t address);

} // namespace kube32::core
