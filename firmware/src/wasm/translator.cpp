// The translator's passes over a function, its locals, and the plain instructions.
#include "translator.hpp"
#include "execution.hpp"

#include "kube32/generated/limits.hpp"

#include <algorithm>

namespace kube32::wasm {

namespace {

// What a function wants beside its slots: the first one of a call that it makes, and two records of calls.
constexpr uint32_t room_of_calls = 1 + 2 * sizeof(CallRecord) / sizeof(uint32_t);

} // namespace

Error FunctionTranslator::translate(uint32_t index, Bytes body, uint64_t offset,
                                    std::optional<uint32_t> data_count) {
    index_ = index;
    offset_ = offset;
    data_count_ = data_count;
    start_ = uint32_t(code_.size());
    far_ = false;
    zero_from_ = nowhere;
    zero_to_ = 0;
    for (;;) {
        too_far_ = zeroes_too_few_ = false;
        if (!pass(body)) {
            break;
        }
        if (!too_far_ && !zeroes_too_few_) {
            assign_handlers();
            break;
        }
        far_ = far_ || too_far_;
        code_.truncate(start_);
    }
    if (no_memory_) {
        return Error(ErrorKind::memory, "no memory left for the translated code");
    }
    return std::move(error_);
}

std::optional<uint32_t> FunctionTranslator::find(uint32_t index, Bytes body, uint32_t unit) {
    wanted_ = unit;
    const Error error = translate(index, body, 0, uint32_t(module_.data_segments.size()));
    return error || found_ == nowhere ? std::nullopt : std::optional(found_);
}

bool FunctionTranslator::pass(Bytes body) {
    body_ = body;
    at_ = 0;
    found_ = nowhere;
    operands_.clear();
    labels_.clear();
    local_types_.clear();
    local_slots_.clear();
    slots_ = most_slots_ = 0;
    owner_ = -1;
    live_ = true;
    too_large_ = no_memory_ = false;
    error_ = Error();
    starts_.clear();
    written_ = 0;
    forget();
    const FuncType &type = module_.type_of(index_);
    unit(0); // the frame's slots, known at the end
    if (!read_locals(type)) {
        return false;
    }
    most_slots_ = slots_ > type.result_slots ? slots_ : type.result_slots;
    Label outer{};
    outer.kind = Label::function;
    outer.was_live = true;
    outer.results = module_.results(type);
    outer.slots = slots_;
    if (!labels_.push(outer)) {
        no_memory_ = true;
        return false;
    }
    while (!labels_.empty()) {
        instruction_at_ = at_;
        const uint8_t opcode = byte();
        if (error_ || no_memory_ || !instruction(opcode) || error_) {
            return false;
        }
        if (found_ == nowhere && here() > wanted_) {
            found_ = uint32_t(instruction_at_);
        }
    }
    if (more()) {
        return fail("bytes follow the function's end");
    }
    code_[start_] = Unit(most_slots_ + room_of_calls);
    if (too_large_) {
        // No stack holds such a frame: whoever calls it has none left.
        code_.truncate(start_);
        starts_.clear();
        live_ = true;
        unit(0);
        op(op_stack_exhausted);
    }
    return !no_memory_;
}

bool FunctionTranslator::read_locals(const FuncType &type) {
    for (const uint8_t param : module_.params(type)) {
        if (!local_types_.push(param) || !local_slots_.push(slots_)) {
            no_memory_ = true;
            return false;
        }
        slots_ += slots_of(param);
    }
    params_ = uint32_t(local_types_.size());
    const uint32_t groups = u32();
    for (uint32_t group = 0; group < groups && !error_; group++) {
        const uint32_t count = u32();
        const uint8_t local = value_type(byte());
        if (error_) {
            return false;
        }
        if (count > limits::module_locals - std::min<uint64_t>(local_types_.size(), limits::module_locals)) {
            return fail("too many locals");
        }
        for (uint32_t i = 0; i < count; i++) {
            if (!local_types_.push(local) || !local_slots_.push(slots_)) {
                no_memory_ = true;
                return false;
            }
            slots_ += slots_of(local);
        }
    }
    clear_locals();
    frame_locals_ = slots_;
    too_large_ = slots_ > 0xFFF0;
    return !error_;
}

void FunctionTranslator::clear_locals() {
    const size_t count = local_types_.size();
    if (count > params_ + tracked_locals) {
        zero_from_ = std::min(zero_from_, local_slots_[params_ + tracked_locals]);
        zero_to_ = slots_;
    }
    if (zero_from_ < zero_to_) {
        op(op_enter);
        unit(zero_from_);
        unit(zero_to_ - zero_from_);
    }
    for (size_t first = params_, end = first; first < count; first = ++end) {
        while (end < count && local_types_[end] == funcref) {
            end++;
        }
        if (end > first) {
            op(op_enter_null);
            unit(local_slots_[first]);
            unit(uint32_t(end - first));
        }
    }
}

// If a local may be read before it is written, the function is translated again with code that zeroes it.
void FunctionTranslator::track_local(uint32_t index, bool writes) {
    if (index < params_ || index - params_ >= tracked_locals || !live_) {
        return;
    }
    const uint64_t mask = uint64_t(1) << (index - params_);
    const uint32_t from = local_slots_[index];
    const uint32_t to = from + slots_of(local_types_[index]);
    if (writes) {
        written_ |= mask;
    } else if ((written_ & mask) == 0 && (from < zero_from_ || to > zero_to_)) {
        zero_from_ = std::min(zero_from_, from);
        zero_to_ = std::max(zero_to_, to);
        zeroes_too_few_ = true;
    }
}

bool FunctionTranslator::instruction(uint8_t opcode) {
    if (const Numeric *row = numeric(opcode)) {
        return numeric_op(*row);
    }
    if (opcode <= 0x11) {
        return control(opcode);
    }
    switch (opcode) {
    case 0x1A: // drop
        pop(none);
        return true;
    case 0x1B:
        return select(none);
    case 0x1C: {
        if (u32() != 1) {
            return fail("select needs exactly one result type");
        }
        const uint8_t type = value_type(byte());
        return !error_ && select(type);
    }
    case 0x20:
    case 0x21:
    case 0x22:
    case 0x23:
    case 0x24:
        return variable(opcode);
    case 0x25:
    case 0x26:
    case 0xD0:
    case 0xD1:
    case 0xD2:
        return reference(opcode);
    case 0x3F: // memory.size
        if (!module_.has_memory) {
            return fail("the module declares no memory");
        }
        if (byte() != 0) {
            return error_ ? false : feature("several memories");
        }
        return slow(op_memory_size, {}, i32, {});
    case 0x40: { // memory.grow
        if (!module_.has_memory) {
            return fail("the module declares no memory");
        }
        if (byte() != 0) {
            return error_ ? false : feature("several memories");
        }
        static constexpr uint8_t operands[] = {i32};
        return slow(op_memory_grow, operands, i32, {});
    }
    case 0x41:
        push_constant(i32, uint32_t(number(32, true)));
        return true;
    case 0x42:
        push_constant(i64, number(64, true));
        return true;
    case 0x43:
        push_constant(f32, fixed(4));
        return true;
    case 0x44:
        push_constant(f64, fixed(8));
        return true;
    case 0x45:   // i32.eqz
    case 0x50: { // i64.eqz
        const uint8_t type = opcode == 0x45 ? i32 : i64;
        Operand x = pop(type);
        if (error_) {
            return false;
        }
        const Operand zero{type, Operand::constant, slots_, 0, 0};
        binary(*numeric(opcode == 0x45 ? 0x46 : 0x51), opcode == 0x45 ? i32_eq : i64_eq, x, zero);
        return true;
    }
    case 0xFC:
        return prefixed();
    case 0xFD:
        return feature("SIMD (v128)");
    case 0xFE:
        return feature("shared memory (threads)");
    case 0xFB:
        return feature("garbage-collected types");
    case 0x12:
    case 0x13:
        return feature("tail calls");
    case 0x06:
    case 0x07:
    case 0x08:
    case 0x09:
    case 0x0A:
    case 0x18:
    case 0x19:
    case 0x1F:
        return feature("exceptions");
    case 0x14:
    case 0x15:
    case 0xD3:
    case 0xD4:
    case 0xD5:
    case 0xD6:
        return feature("typed function references");
    default:
        return fail("invalid opcode");
    }
}

bool FunctionTranslator::variable(uint8_t opcode) {
    const uint32_t index = u32();
    if (error_) {
        return false;
    }
    if (opcode >= 0x23) {
        if (index >= module_.globals.size()) {
            return fail("no such global");
        }
        const Global &global = module_.globals[index];
        const bool wide = is_wide(global.type);
        if (opcode == 0x23) {
            if (!global.is_mutable) {
                push_constant(global.type, global.initial);
                return true;
            }
            free_accumulator();
            op(global.type == f32   ? op_global_get_f32
               : global.type == f64 ? op_global_get_f64
               : wide               ? op_global_get_64
                                    : op_global_get_32);
            unit(index);
            push_any(global.type);
            return true;
        }
        if (!global.is_mutable) {
            return fail("the global is immutable");
        }
        Operand value = pop(global.type);
        const bool whole = global.type != f32 && global.type != f64;
        if (whole && in_accumulator(value)) {
            op(wide ? op_global_set_64_a : op_global_set_32_a);
            unit(index);
            return !error_;
        }
        if (value.kind != Operand::local) {
            settle(value);
        }
        op(wide ? op_global_set_64 : op_global_set_32);
        unit(value.place);
        unit(index);
        return !error_;
    }
    if (index >= local_types_.size()) {
        return fail("no such local");
    }
    const uint8_t type = local_types_[index];
    const uint32_t slot = local_slots_[index];
    track_local(index, opcode != 0x20);
    if (opcode == 0x20) {
        push(type, Operand::local, slot, 0);
        return true;
    }
    Operand value = pop(type);
    settle_local(slot);
    write(slot, value);
    if (opcode == 0x22) {
        push(type, Operand::local, slot, 0);
    }
    return !error_;
}

bool FunctionTranslator::select(uint8_t type) {
    Operand condition = pop(i32);
    Operand otherwise = pop(type);
    Operand first = pop(type);
    const uint8_t found = first.type != none ? first.type : otherwise.type;
    if (error_) {
        return false;
    }
    if (type == none) {
        if (found == funcref) {
            return fail("select on references needs a result type");
        }
        if (otherwise.type != none && otherwise.type != found) {
            return fail("type mismatch: the two values of a select differ");
        }
    }
    if (!live_ || found == none) {
        push_constant(found, 0);
        return true;
    }
    free_accumulator();
    const auto is_immediate = [&](const Operand &value) {
        return found == i32 && value.kind == Operand::constant && is_short(i32, value.value);
    };
    const unsigned immediates = unsigned(is_immediate(first)) + 2 * unsigned(is_immediate(otherwise));
    if (otherwise.kind == Operand::accumulator) {
        settle(otherwise); // first, while the instruction that computed it can still write the slot
    }
    for (Operand *value : {&first, &otherwise}) {
        if (!is_immediate(*value)) {
            settle_constant(*value);
        }
    }
    if (immediates != 0) {
        bring(condition);
    }
    const bool from_accumulator = in_accumulator(condition);
    if (!from_accumulator && condition.kind == Operand::constant) {
        settle(condition);
    }
    const unsigned number = is_wide(found)     ? unsigned(from_accumulator ? op_select_64_a : op_select_64_s)
                            : from_accumulator ? op_select_32_a + 2 * immediates
                                               : unsigned(op_select_32_s);
    const uint32_t at = here();
    op(number);
    if (!from_accumulator) {
        unit(condition.place);
    }
    for (const Operand *value : {&first, &otherwise}) {
        unit(is_immediate(*value) ? uint32_t(value->value) & 0xFFFF : value->place);
    }
    if (found == f32) {
        op(f32_reinterpret_i32);
    } else if (found == f64) {
        op(f64_reinterpret_i64);
    } else {
        can_write_slot(at, number + 1);
    }
    push_accumulator(found);
    return true;
}

} // namespace kube32::wasm
