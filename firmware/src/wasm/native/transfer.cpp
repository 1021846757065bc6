// Moves a stopped call between the engines. Their stacks differ in the return addresses and in the pinned
// slots. The file does not record either, so each function on the stack is laid out again.
#include "generator.hpp"
#include "state.hpp"

#include <algorithm>
#include <functional>

namespace kube32::wasm::native {

namespace {

// A function that is under way.
struct Activation {
    uint32_t function;
    uint32_t position; // a Site's place in native code, or a unit of bytecode
    Site site;
    PinnedSlots pinned;
    StackFrame stack_frame;
    bool is_leaf;
    bool is_found;
};

// The activations of a call, the innermost first.
class Activations final : public SiteListener {
  public:
    Activations(const Code &code, bool is_native)
        : code_(code), generator_(code.module, links_), is_native_(is_native) {}

    bool prepare() { return generator_.prepare(); }
    bool add_native(uint32_t address);
    bool add_bytecode(const Unit *pc);
    // Finds the sites of all that were added.
    bool resolve();
    uint32_t entry_of(uint32_t function) const;

    Array<Activation> all;

  private:
    bool add(uint32_t function, uint32_t position);
    const uint32_t *first_at(uint32_t function, uint32_t position) const;
    void found(const Site &site) override;
    bool can_stop_at(const Site &site, uint32_t depth) const;

    const Code &code_;
    Links links_;
    Generator generator_;
    const bool is_native_;
    // Indexes of `all`, by function and position. A pod can have thousands of both activations and sites.
    Array<uint32_t> sorted_;
    uint32_t function_ = 0; // that is being laid out
};

uint32_t Activations::entry_of(uint32_t function) const {
    return uint32_t(code_.address) + entries_of(code_)[code_.module.imports.size() + function].offset;
}

// The first element of `sorted_` that is not before this position.
const uint32_t *Activations::first_at(uint32_t function, uint32_t position) const {
    return std::partition_point(sorted_.begin(), sorted_.end(), [&](uint32_t depth) {
        const Activation &other = all[depth];
        return other.function != function ? other.function < function : other.position < position;
    });
}

bool Activations::add(uint32_t function, uint32_t position) {
    Activation added{};
    added.function = function;
    added.position = position;
    const auto index = size_t(first_at(function, position + 1) - sorted_.begin());
    return all.push(added) && insert_at(sorted_, index, uint32_t(all.size() - 1));
}

bool Activations::add_native(uint32_t address) {
    const uint32_t function = function_at(code_, address);
    return add(function, address - entry_of(function));
}

bool Activations::add_bytecode(const Unit *pc) {
    const auto &starts = code_.module.functions;
    const Unit *const *start = std::upper_bound(starts.begin(), starts.end(), pc - 1) - 1;
    return add(uint32_t(start - starts.begin()), uint32_t(pc - *start));
}

// Bytecode stops after a call, and its innermost function also at a poll. Where both apply, either will do.
bool Activations::can_stop_at(const Site &site, uint32_t depth) const {
    return is_native_ || site.kind == Site::call || (site.kind == Site::poll && depth == 0);
}

void Activations::found(const Site &site) {
    const uint32_t position = is_native_ ? site.place : site.next;
    for (const uint32_t depth : std::span(first_at(function_, position), first_at(function_, position + 1))) {
        Activation &activation = all[depth];
        if (!activation.is_found && can_stop_at(site, depth)) {
            activation.site = site;
            activation.pinned = generator_.analysis().pinned();
            activation.is_leaf = generator_.analysis().is_leaf();
            activation.stack_frame = generator_.analysis().stack_frame();
            activation.is_found = true;
        }
    }
}

bool Activations::resolve() {
    for (const Activation &activation : all) {
        function_ = activation.function;
        if (!activation.is_found) {
            generator_.lay_out(function_, this);
        }
        if (!activation.is_found) {
            return false;
        }
    }
    return true;
}

// Where a function saves its caller's value of a pinned register.
uint32_t &saved_register(const Activation &activation, unsigned index, uint32_t *frame, CallRecord &record) {
    auto *const words = reinterpret_cast<uint32_t *>(&record);
    return index == 0 ? words[record_save_offset / sizeof(uint32_t)] : frame[activation.pinned[index - 1]];
}

// What the prologue does.
void pin_slots(const Activation &activation, uint32_t *frame, CallRecord &record, State &state) {
    for (unsigned index = 0; index < pinned_registers && activation.pinned[index] != no_slot; index++) {
        uint32_t &pinned = state.registers[FIRST_PINNED + index];
        saved_register(activation, index, frame, record) = pinned;
        pinned = frame[activation.pinned[index]];
    }
}

void unpin_slots(const Activation &activation, uint32_t *frame, CallRecord &record, State &state) {
    for (unsigned index = pinned_registers; index-- != 0;) {
        if (activation.pinned[index] != no_slot) {
            uint32_t &pinned = state.registers[FIRST_PINNED + index];
            frame[activation.pinned[index]] = pinned;
            pinned = saved_register(activation, index, frame, record);
        }
    }
}

// Native code has checked this before it passed that instruction, but the interpreter has not.
bool is_stack_frame_in_memory(const Activation &activation, const uint32_t *frame, const Execution &x) {
    const StackFrame &taken = activation.stack_frame;
    const bool has_frame = taken.slot != no_slot && activation.site.unit > taken.unit;
    return !has_frame || uint64_t(frame[taken.slot]) + taken.bytes <= x.memory_bytes;
}

// Of a call that the interpreter has stopped.
uint32_t *frame_at(const Execution &x, size_t depth) {
    return depth == 0 ? x.frame : x.records[depth - 1].frame;
}

bool is_bytecode_of(const Module &module, const Unit *pc) {
    const std::less<> is_before;
    return !module.functions.empty() && is_before(module.functions[0], pc) &&
           !is_before(module.functions[0] + module.code_units, pc);
}

} // namespace

std::span<const Entry> entries_of(const Code &code) {
    return {reinterpret_cast<const Entry *>(code.file.data()), code.module.function_types.size()};
}

uint32_t function_at(const Code &code, uint32_t address) {
    const std::span<const Entry> defined = entries_of(code).subspan(code.module.imports.size());
    const uint32_t latest_entry = address - uint32_t(code.address) + exits_bytes;
    const auto is_before = [](const Entry &entry, uint32_t offset) { return entry.offset < offset; };
    return uint32_t(std::lower_bound(defined.begin(), defined.end(), latest_entry, is_before) -
                    defined.begin()) -
           1;
}

bool transfer_to_bytecode(State &state) {
    const Activity marked;
    Execution &x = state.x;
    const uint32_t outside = uint32_t(state.code.address) + state.code.layout.entered;
    if (state.registers[SPARE] == outside) { // the outermost function found no stack
        state.has_frames = false;
        return true;
    }
    const std::unique_ptr<Activations> stack(new (std::nothrow) Activations(state.code, true));
    if (stack == nullptr || !stack->prepare() || !stack->add_native(state.registers[SPARE]) ||
        !stack->resolve()) {
        return false;
    }
    CallRecord *const records =
        pointer_to<CallRecord>(state.registers[RECORD]) + (stack->all[0].is_leaf ? 0 : 1);
    for (const CallRecord *record = records; number_of(record->pc) != outside; record++) {
        if (!stack->add_native(number_of(record->pc))) {
            return false;
        }
    }
    if (!stack->resolve()) {
        return false;
    }
    auto *frame = pointer_to<uint32_t>(state.registers[FRAME]);
    for (size_t depth = 0; depth < stack->all.size(); depth++) {
        const Activation &activation = stack->all[depth];
        const Unit *bytecode = state.code.module.functions[activation.function];
        frame -= activation.site.frame_slots;
        unpin_slots(activation, frame, records[depth], state);
        if (depth != 0) {
            records[depth - 1] = {bytecode + activation.site.next, frame};
            continue;
        }
        const bool is_at_instruction = x.is_at_fault && x.trap != Trap::stack;
        x.pc = bytecode + (is_at_instruction ? activation.site.unit : activation.site.next);
        x.frame = frame;
        x.records = records;
    }
    records[stack->all.size() - 1] = {state.exit, frame};
    state.has_frames = false;
    return true;
}

bool transfer_to_native(State &state) {
    const Activity marked;
    const Execution &x = state.x;
    const Module &module = state.code.module;
    const std::unique_ptr<Activations> stack(new (std::nothrow) Activations(state.code, false));
    if (!is_bytecode_of(module, x.pc) || stack == nullptr || !stack->prepare()) {
        return false;
    }
    CallRecord *record = x.records;
    const Unit *pc = x.pc;
    for (; is_bytecode_of(module, pc); pc = record++->pc) {
        if (!stack->add_bytecode(pc)) {
            return false;
        }
    }
    if (!stack->resolve()) {
        return false;
    }
    for (size_t depth = 0; depth < stack->all.size(); depth++) {
        if (!is_stack_frame_in_memory(stack->all[depth], frame_at(x, depth), x)) {
            return false;
        }
    }
    state.exit = pc;
    uint32_t address = uint32_t(state.code.address) + state.code.layout.entered;
    for (size_t depth = stack->all.size(); depth-- != 0;) {
        const Activation &activation = stack->all[depth];
        x.records[depth].pc = pointer_to<const Unit>(address);
        pin_slots(activation, frame_at(x, depth), x.records[depth], state);
        address = stack->entry_of(activation.function) + activation.site.place;
    }
    const Activation &innermost = stack->all[0];
    state.registers[SPARE] = address;
    state.registers[FRAME] = number_of(x.frame + innermost.site.frame_slots);
    state.registers[RECORD] = number_of(x.records - (innermost.is_leaf ? 0 : 1));
    state.is_polling = innermost.site.kind == Site::poll;
    state.has_frames = true;
    return true;
}

} // namespace kube32::wasm::native
