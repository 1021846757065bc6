// The field names are those of the Xtensa ISA reference manual.
#include "xtensa_decoder.hpp"

#include <array>

namespace kube32::core {

namespace {

using Machine = MachineInstruction;

struct XtensaFields {
    uint32_t word;
    uint32_t bits(unsigned first, unsigned count) const { return word >> first & ((1U << count) - 1); }
    int32_t signed_bits(unsigned first, unsigned count) const {
        return int32_t(word << (32 - first - count)) >> (32 - count);
    }
    uint8_t t() const { return uint8_t(bits(4, 4)); }
    uint8_t s() const { return uint8_t(bits(8, 4)); }
    uint8_t r() const { return uint8_t(bits(12, 4)); }
};

bool is_in_set(uint32_t set, uint32_t member) {
    return (set >> member & 1) != 0;
}

void decode_registers(XtensaFields fields, Machine &found) {
    // For each op1, the values of op2 that write the register r, and those that write no address register.
    static constexpr std::array<uint16_t, 16> writing{0x1E4E, 0x0F1F, 0xF5C0, 0x2344, 0xFFFF, 0xFFFF};
    static constexpr std::array<uint16_t, 16> floating{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0x3007, 0x0056};
    const uint32_t op1 = fields.bits(16, 4);
    const uint32_t op2 = fields.bits(20, 4);
    const uint32_t op = fields.bits(16, 8);
    found.to = fields.r();
    if (op == 0x40 && fields.r() == 15) { // NSAU
        found.kind = Machine::other;
        found.to = fields.t();
    } else if (op == 0x40) { // SSR, SSL and SSAI
        found.kind = is_in_set(0x13, fields.r()) ? Machine::no_effect : Machine::illegal;
    } else if (op == 0xFA) { // RFR and WFR
        found.kind = fields.t() == 4   ? Machine::other
                     : fields.t() == 5 ? Machine::no_effect
                                       : Machine::illegal;
    } else if (is_in_set(floating[op1], op2)) {
        found.kind = Machine::no_effect;
    } else if (is_in_set(writing[op1], op2)) {
        const bool divides = op1 == 2 && op2 >= 12;
        found.kind = divides ? Machine::divide : op == 0xC0 ? Machine::subtract : Machine::other;
    }
}

void decode_immediate(XtensaFields fields, Machine &found) {
    const unsigned r = fields.r();
    found.to = fields.t();
    if (is_in_set(0x0277, r)) {
        found.kind = (r & 4) != 0 ? Machine::store : Machine::load;
        found.bytes = uint8_t(1U << (r & 3));
        found.number = int32_t(fields.bits(16, 8) * found.bytes);
    } else if (r == 10) {
        found.kind = Machine::constant;
        found.number = fields.signed_bits(8, 4) * 256 + int32_t(fields.bits(16, 8));
    } else if (r == 12 || r == 13) {
        found.kind = Machine::add_constant;
        found.number = fields.signed_bits(16, 8) * (r == 13 ? 256 : 1);
    }
}

void decode_branch(XtensaFields fields, uint32_t address, Machine &found) {
    const uint32_t n = fields.bits(4, 2);
    const uint32_t m = fields.bits(6, 2);
    int32_t displacement = fields.signed_bits(16, 8);
    if (fields.bits(0, 4) == 7) {
        found.kind = fields.r() == 3                 ? Machine::branch_if_below
                     : fields.r() == 11              ? Machine::branch_unless_below
                     : is_in_set(0xC7C7, fields.r()) ? Machine::branch
                                                     : Machine::illegal;
    } else if (n == 0) {
        found.kind = Machine::jump;
        displacement = fields.signed_bits(6, 18);
    } else if (n == 1) {
        found.kind = m == 0   ? Machine::branch_if_zero
                     : m == 1 ? Machine::branch_unless_zero
                              : Machine::branch;
        displacement = fields.signed_bits(12, 12);
    } else if (n == 3 && m == 2) {
        static constexpr std::array<int32_t, 16> bounds{32768, 65536, 2,  3,  4,  5,  6,   7,
                                                        8,     10,    12, 16, 32, 64, 128, 256};
        found.kind = Machine::branch_if_below_number;
        found.number = bounds[fields.r()];
    } else if (n == 2 || m >= 2) {
        found.kind = Machine::branch;
    }
    found.target = address + 4 + uint32_t(displacement);
}

void decode_narrow(XtensaFields fields, uint32_t address, Machine &found) {
    const uint32_t op0 = fields.bits(0, 4);
    found.to = fields.t();
    if (op0 == 8 || op0 == 9) {
        found.kind = op0 == 8 ? Machine::load : Machine::store;
        found.bytes = 4;
        found.number = 4 * fields.r();
    } else if (op0 == 10 || op0 == 11) {
        found.kind = op0 == 10 ? Machine::add : Machine::add_constant;
        found.to = fields.r();
        found.number = fields.t() == 0 ? -1 : fields.t();
    } else if (op0 == 12 && fields.t() < 8) {
        found.kind = Machine::constant;
        found.to = fields.s();
        found.number = fields.t() * 16 + fields.r() - (fields.t() >= 6 ? 128 : 0);
    } else if (op0 == 12) {
        found.kind = fields.t() < 12 ? Machine::branch_if_zero : Machine::branch_unless_zero;
        found.target = address + 4 + fields.bits(4, 2) * 16 + fields.r();
    } else if (op0 == 13 && fields.r() == 0) {
        found.kind = Machine::move;
    } else if (fields.word == 0xF00D) {
        found.kind = Machine::ret;
    }
}

// Bit 0 is set if the instruction reads the register s, and bit 1 if it reads t.
unsigned fields_read(XtensaFields fields, Machine::Kind kind) {
    // For each op1, the values of op2 that read each.
    static constexpr std::array<uint16_t, 16> reading_s{0x1F0E, 0x0503, 0xF5C0, 0x2344, 0,     0,
                                                        0,      0,      0,      0,      0x3000};
    static constexpr std::array<uint16_t, 16> reading_t{0x1F4E, 0x0B1C, 0xF5C0, 0x0340, 0xFFFF, 0xFFFF};
    const uint32_t op0 = fields.bits(0, 4);
    if (op0 == 0) {
        const uint32_t op1 = fields.bits(16, 4);
        const uint32_t op2 = fields.bits(20, 4);
        const bool counts_or_sets_shift = fields.bits(16, 8) == 0x40 && fields.r() != 4;
        const bool writes_float = fields.bits(16, 8) == 0xFA && fields.t() == 5;
        const bool reads_s = counts_or_sets_shift || writes_float || is_in_set(reading_s[op1], op2);
        return (reads_s ? 1 : 0) | (is_in_set(reading_t[op1], op2) ? 2 : 0);
    }
    const bool compares_registers = op0 == 7 && fields.r() % 8 < 6;
    if (compares_registers || kind == Machine::store || kind == Machine::add) {
        return 3;
    }
    return kind == Machine::constant || kind == Machine::literal || kind >= Machine::jump ? 0 : 1;
}

} // namespace

MachineInstruction decode_xtensa(Bytes file, uint32_t address) {
    Machine found;
    if (address >= file.size()) {
        return found;
    }
    const unsigned op0 = file[address] & 15;
    found.length = op0 >= 8 ? 2 : 3;
    if (file.size() - address < found.length) {
        return found;
    }
    XtensaFields fields{0};
    for (unsigned index = 0; index < found.length; index++) {
        fields.word |= uint32_t(file[address + index]) << 8 * index;
    }
    found.s = fields.s();
    found.t = fields.t();
    if (op0 == 0) {
        decode_registers(fields, found);
    } else if (op0 == 1) {
        found.kind = Machine::literal;
        found.to = fields.t();
        found.target = ((address + 3) & ~3U) + (fields.bits(8, 16) | 0xFFFF0000) * 4;
    } else if (op0 == 2) {
        decode_immediate(fields, found);
    } else if (op0 == 5 && fields.bits(4, 2) == 0) {
        found.kind = Machine::call;
        found.target = (address & ~3U) + 4 + uint32_t(fields.signed_bits(6, 18)) * 4;
    } else if (op0 == 6 || op0 == 7) {
        decode_branch(fields, address, found);
    } else if (op0 >= 8) {
        decode_narrow(fields, address, found);
    }
    const unsigned read = fields_read(fields, found.kind);
    found.reads = uint16_t((read & 1) << found.s | (read >> 1) << found.t);
    return found;
}

} // namespace kube32::core
