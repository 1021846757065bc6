// The operands of each op are in ops.inc. Within a family, the bits of an op's number select its form.
#include "decoder.hpp"

#include "../sequences.hpp"

#include <string_view>

namespace kube32::wasm::native {

namespace {

constexpr size_t hash_size = 4096;
static_assert(HANDLERS < hash_size * 3 / 4);

// Operands by Form: s is a slot, a the accumulator, i a 16-bit constant, and w one of full width.
constexpr std::array<std::array<char, 3>, FORMS> form_letters{
    {{"ss"}, {"as"}, {"sa"}, {"si"}, {"ai"}, {"sw"}, {"aw"}}};

constexpr Source in_accumulator{Source::accumulator};

Source constant_of(uint32_t value) {
    return {Source::constant, false, value};
}

bool has_bit(unsigned number, unsigned position) {
    return (number >> position & 1) != 0;
}

} // namespace

bool Step::reads_accumulator() const {
    return a.kind == Source::accumulator || b.kind == Source::accumulator || c.kind == Source::accumulator;
}

bool Step::reads_slot(uint32_t slot) const {
    const auto names_it = [slot](const Source &source) {
        return source.kind == Source::slot && source.low == slot;
    };
    return names_it(a) || names_it(b) || names_it(c);
}

bool Decoder::prepare() {
    if (!handlers_.resize(hash_size) || !wasm_opcodes_.resize(op_unreachable)) {
        return false;
    }
    codes_ = op_codes();
    for (unsigned handler = 0; handler < HANDLERS; handler++) {
        if (handler < OPS && !has_handler(handler)) {
            continue;
        }
        size_t at = codes_[handler] % hash_size;
        while (handlers_[at] != 0) {
            at = (at + 1) % hash_size;
        }
        handlers_[at] = uint16_t(handler + 1);
    }
    // Several opcodes may share an op. The lowest is the op's own, unless it swaps its operands.
    for (unsigned opcode = 0; opcode < 0xFD00; opcode = opcode == 0xFF ? 0xFC00 : opcode + 1) {
        const Numeric *found = numeric(opcode);
        if (found != nullptr && found->kind != Numeric::swapped && wasm_opcodes_[found->op] == 0) {
            wasm_opcodes_[found->op] = uint16_t(opcode);
        }
    }
    for (unsigned op = 1; op < op_unreachable; op++) {
        if (wasm_opcodes_[op] == 0) {
            wasm_opcodes_[op] = wasm_opcodes_[op - 1];
        }
    }
    return true;
}

// Handlers that share an opcode share their code, so either may stand for the other.
unsigned Decoder::op_of(Unit opcode) const {
    for (size_t at = opcode % hash_size; handlers_[at] != 0; at = (at + 1) % hash_size) {
        const unsigned handler = handlers_[at] - 1;
        if (codes_[handler] == opcode) {
            return first_op(handler);
        }
    }
    return OPS;
}

void Decoder::open(uint32_t function) {
    const auto &starts = module_.functions;
    const bool is_last = function + 1 == starts.size();
    code_ = starts[function];
    units_ = uint32_t((is_last ? starts[0] + module_.code_units : starts[function + 1]) - code_);
    type_ = &module_.type_of(uint32_t(module_.imports.size()) + function);
}

const Instruction &Decoder::decode(uint32_t unit_number) {
    start_ = unit_number;
    at_ = unit_number;
    instruction_.count = 0;
    const unsigned op = op_of(Unit(unit()));
    if (op < op_unreachable) {
        row(op);
    } else if (op < op_call) {
        control(op);
    } else if (op < op_enter) {
        call(op);
    } else if (op < op_offset) {
        transfer(op);
    } else if (op < op_add_shl_s) {
        fused_access(op);
    } else if (op < op_select_32_a) {
        fused_arithmetic(op);
    } else if (op < op_global_get_32) {
        select(op - op_select_32_a);
    } else if (op < op_memory_size) {
        global(op);
    } else if (op < OPS) {
        slow(op);
    } else {
        add(Action::unsupported);
    }
    instruction_.next = at_;
    return instruction_;
}

uint32_t Decoder::case_target(const Step &table, uint32_t index) const {
    if (table.op == op_br_table_far) {
        const uint32_t entry = table.target + 2 * index;
        return entry + long_at(entry);
    }
    const uint32_t entry = table.target + index;
    return entry - 2 + uint32_t(SignedUnit(code_[entry]));
}

// --- operands

uint32_t Decoder::long_unit() {
    const uint32_t low = unit();
    return low | unit() << 16;
}

Source Decoder::source(char letter, bool is_wide) {
    if (letter == 'a') {
        return {Source::accumulator, is_wide};
    }
    if (letter == 's') {
        return {Source::slot, is_wide, unit()};
    }
    const uint32_t low = letter == 'i' ? uint32_t(SignedUnit(unit())) : long_unit();
    const uint32_t high = letter == 'w' && is_wide ? long_unit() : uint32_t(int32_t(low) >> 31);
    return {Source::constant, is_wide, low, high};
}

Step &Decoder::add(Action action, unsigned op) {
    Step &step = instruction_.steps[instruction_.count++];
    step.action = action;
    step.op = uint16_t(op);
    step.wraps = false;
    step.number = 0;
    step.a.kind = step.b.kind = step.c.kind = step.result.kind = Source::absent;
    return step;
}

// Its result goes to the accumulator.
Step &Decoder::add_binary(unsigned op, Source a, Source b) {
    Step &step = add(Action::binary, op);
    step.a = a;
    step.b = b;
    step.result = in_accumulator;
    return step;
}

void Decoder::add_load(unsigned op, Source address, uint32_t offset, bool wraps, bool has_slot) {
    Step &step = add(Action::load, op);
    step.bytes = numeric(wasm_opcodes_[op])->bytes;
    step.a = address;
    step.number = offset;
    step.wraps = wraps;
    step.result = result(has_slot, step.bytes == 8);
}

void Decoder::add_branch(unsigned op, Source a, Source b) {
    Step &step = add(Action::branch, op);
    step.a = a;
    step.b = b;
    step.target = target();
}

// --- the rows of the op table

void Decoder::row(unsigned op) {
    if (op == f32_store || op == f64_store) {
        Step &step = add(Action::store);
        step.bytes = op == f32_store ? 4 : 8;
        step.a = source('s');
        step.b = source('a', op == f64_store);
        step.number = unit();
        return;
    }
    const Numeric &found = *numeric(wasm_opcodes_[op]);
    const unsigned number = op - found.op;
    if (found.kind == Numeric::unary) {
        Step &step = add(Action::unary, op);
        step.a = source('a', is_wide(found.operand));
        step.result = source('a', is_wide(found.result));
    } else if (found.kind == Numeric::load) {
        const unsigned form = number % ADDRESSES;
        const Source address = source(std::string_view("asasw")[form]);
        const uint32_t offset = form <= LOAD_S ? unit() : 0;
        add_load(found.op, address, offset, false, number >= LOAD_TO);
    } else if (found.kind == Numeric::store) {
        store(found, number);
    } else {
        two_operands(found, number);
    }
}

void Decoder::two_operands(const Numeric &row, unsigned number) {
    const auto &letters = form_letters[number % FORMS];
    const unsigned variant = number - number % FORMS;
    const Source a = source(letters[0], is_wide(row.operand));
    const Source b = source(letters[1], is_wide(row.operand));
    if (row.kind == Numeric::compare && variant != 0) {
        add_branch(row.op, a, b);
        return;
    }
    Step &step = add_binary(row.op, a, b);
    if (row.kind == Numeric::compare) {
        step.action = Action::compare;
    } else if (variant == IN) {
        step.result = a.kind == Source::slot ? a : b;
    } else {
        step.result = result(variant == TO, is_wide(row.result));
    }
}

void Decoder::store(const Numeric &row, unsigned number) {
    const auto &letters = form_letters[number % STORE_0];
    const bool has_constant_address = number >= STORE_KS;
    Step &step = add(Action::store);
    step.bytes = row.bytes;
    step.a = source(has_constant_address ? 'w' : letters[0]);
    step.b = source(has_constant_address ? std::string_view("sai")[number - STORE_KS] : letters[1],
                    row.bytes == 8);
    step.number = number < STORE_0 ? unit() : 0;
}

// --- the other ops

void Decoder::control(unsigned op) {
    if (op == op_br || op == op_br_back) {
        add(Action::jump).target = target();
    } else if (op == op_br_far || op == op_br_back_far) {
        add(Action::jump).target = start_ + 1 + long_unit();
    } else if (op >= op_br_if_a && op <= op_br_unless_back_s) {
        const unsigned number = op - op_br_if_a;
        add_branch(has_bit(number, 1) ? i32_eq : i32_ne, source(has_bit(number, 0) ? 's' : 'a'),
                   constant_of(0));
    } else if (op >= op_step && op <= op_step_i) {
        const Source counter = source('s');
        add_binary(i32_add, counter, source('i')).result = counter;
        add_branch(i32_ne, in_accumulator,
                   op < op_step_s ? constant_of(0) : source(op == op_step_s ? 's' : 'i'));
    } else if (op == op_br_table || op == op_br_table_far) {
        Step &step = add(Action::table, op);
        step.a = in_accumulator;
        step.number = op == op_br_table ? unit() : long_unit();
        step.target = at_;
        at_ += (step.number + 1) * (op == op_br_table ? 1 : 2);
    } else if (op >= op_ret) {
        if (op != op_ret) {
            transfer(op - op_ret_32 + op_get_32);
        }
        add(Action::ret).a = type_->results == 1 ? in_accumulator : Source();
    } else {
        add(op == op_unreachable ? Action::unreachable : Action::unsupported);
    }
}

void Decoder::call(unsigned op) {
    Step &step = add(Action::call);
    step.number = unit();
    step.result = in_accumulator;
    if (op != op_call_indirect) {
        step.a = constant_of(unit() + (op == op_call ? uint32_t(module_.imports.size()) : 0));
        step.arguments = module_.type_of(step.a.low).param_slots;
        return;
    }
    step.a = source('s');
    step.action = unit() == 0 ? Action::indirect : Action::unsupported;
    step.b = constant_of(unit());
    step.arguments = module_.types[step.b.low].param_slots;
}

void Decoder::transfer(unsigned op) {
    if (op == op_enter || op == op_enter_null) {
        Step &step = add(Action::fill);
        step.a = constant_of(op == op_enter ? 0 : no_function);
        step.b = source('s');
        step.number = unit();
    } else if (op <= op_get_f64 || op == op_const_a_i) {
        Step &step = add(Action::get);
        step.a = op == op_const_a_i ? source('i') : source('s', has_bit(op - op_get_32, 0));
        step.result = source('a', step.a.is_wide);
    } else if (op <= op_set_f64) {
        Step &step = add(Action::move);
        step.result = source('s', has_bit(op - op_set_32, 0));
        step.a = source('a', step.result.is_wide);
    } else if (op == op_copy_n) {
        Step &step = add(Action::move_slots);
        step.b = source('s');
        step.a = source('s');
        step.number = unit();
    } else {
        const bool is_64 = op == op_copy_64 || op >= op_const_64;
        const char letter = op < op_const_32 ? 's' : has_bit(op - op_const_32, 0) ? 'i' : 'w';
        for (unsigned left = op == op_copy_32_twice ? 2 : 1; left != 0; left--) {
            Step &step = add(Action::move);
            step.result = source('s', is_64);
            step.a = source(letter, is_64);
        }
    }
}

void Decoder::fused_access(unsigned op) {
    if (op == op_offset) {
        Step &step = add(Action::add_offset);
        step.a = source('s');
        step.number = long_unit();
        step.result = in_accumulator;
    } else if (op < op_index_s) {
        const unsigned number = op - op_load_32_si;
        const Source address = source(has_bit(number, 2) ? 'a' : 's');
        const uint32_t addend = source(has_bit(number, 1) ? 'w' : 'i').low;
        add_load(has_bit(number, 3) ? i32_load8_u : i32_load, address, addend, true, has_bit(number, 0));
    } else if (op < op_store_32_sum_s) {
        const unsigned number = op - op_index_s;
        const Source index = source(has_bit(number, 1) ? 'a' : 's');
        add_binary(i32_shl, index, source('i'));
        const Source base = source('w');
        if (has_bit(number, 2)) {
            add_load(i32_load, in_accumulator, base.low, true, has_bit(number, 0));
        } else {
            add_binary(i32_add, in_accumulator, base).result = result(has_bit(number, 0));
        }
    } else {
        const unsigned number = op - op_store_32_sum_s;
        Step &step = add(Action::store);
        step.bytes = has_bit(number, 1) ? 1 : 4;
        step.wraps = true;
        step.a = source('s');
        step.number = source('i').low;
        step.b = source(has_bit(number, 0) ? 'i' : 's');
    }
}

void Decoder::fused_arithmetic(unsigned op) {
    const unsigned number = op - op_add_shl_s;
    Step *last = nullptr;
    if (op < op_mul_add_i32_ss) {
        const Source shifted = source(has_bit(number, 1) ? 'a' : 's');
        const Source count = source('i');
        const bool adds = op < op_xor_shl_s;
        if (adds && count.low >= 1 && count.low <= 3) {
            last = &add_binary(0, shifted, source('s'));
            last->action = Action::shift_add;
            last->number = count.low;
        } else {
            add_binary(op < op_xor_shr_s ? i32_shl : i32_shr_u, shifted, count);
            last = &add_binary(adds ? i32_add : i32_xor, in_accumulator, source('s'));
        }
    } else if (op < op_sub_from_si) {
        static constexpr std::array<Form, 10> forms{SS, AS, SI, AI, SW, AW, SS, AS, SW, AW};
        const auto &letters = form_letters[forms[(op - op_mul_add_i32_ss) / 2]];
        const bool is_float = op >= op_mul_add_f32_ss;
        const Source factor = source(letters[0]);
        add_binary(is_float ? f32_mul : i32_mul, factor, source(letters[1]));
        last = &add_binary(is_float ? f32_add : i32_add, in_accumulator, source('s'));
    } else {
        static constexpr std::array<Op, 6> ops{i32_sub, i32_shl, i32_div_s, i32_div_u, i32_rem_s, i32_rem_u};
        const Source variable = source(has_bit(op - op_sub_from_si, 1) ? 'a' : 's');
        const Source fixed = source('i');
        const Op which = ops[(op - op_sub_from_si) / 4];
        last =
            op < op_div_s_by_si ? &add_binary(which, fixed, variable) : &add_binary(which, variable, fixed);
    }
    last->result = result(has_bit(number, 0));
}

void Decoder::select(unsigned number) {
    struct Shape {
        char condition;
        char first;
        char second;
        bool is_wide;
    };
    static constexpr std::array<Shape, 7> shapes{{
        {'a', 's', 's', false},
        {'a', 'i', 's', false},
        {'a', 's', 'i', false},
        {'a', 'i', 'i', false},
        {'a', 's', 's', true},
        {'s', 's', 's', false},
        {'s', 's', 's', true},
    }};
    const Shape &shape = shapes[number / 2];
    Step &step = add(Action::select);
    step.c = source(shape.condition);
    step.a = source(shape.first, shape.is_wide);
    step.b = source(shape.second, shape.is_wide);
    step.result = result(has_bit(number, 0), shape.is_wide);
}

void Decoder::global(unsigned op) {
    const bool is_64 = has_bit(op - op_global_get_32, 0);
    Step &step = add(op < op_global_set_32 ? Action::global_get : Action::global_set);
    if (step.action == Action::global_get) {
        step.result = source('a', is_64);
    } else {
        step.a = source(op < op_global_set_32_a ? 's' : 'a', is_64);
    }
    step.number = unit();
}

void Decoder::slow(unsigned op) {
    const bool has_slots =
        op != op_memory_size && op != op_data_drop && op != op_table_size && op != op_elem_drop;
    Step &step = add(Action::slow, op);
    step.arguments = has_slots ? 3 : 0;
    step.number = has_slots ? unit() : 0;
    step.result = in_accumulator;
    if (op >= op_memory_init) {
        step.a = constant_of(unit());
    }
    if (op == op_table_copy || op == op_table_init) {
        step.b = constant_of(unit());
    }
}

} // namespace kube32::wasm::native
