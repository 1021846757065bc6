// Enters native code, serves its requests, and knows which modules have some.
#include "runtime.hpp"

#include "../far.hpp"
#include "../work.hpp"
#include "state.hpp"

#include <utility>

namespace kube32::wasm::native {

// All Code objects, and their states. There are as many as pods, so a call can afford to search them.
struct Registry {
    static inline Code *first = nullptr;

    // Makes the state if it is missing. Null if the module has no native code, or without memory.
    static State *state_for(Execution &x, const Module &module) {
        Code *code = first;
        while (code != nullptr && &code->module != &module) {
            code = code->next_;
        }
        if (code == nullptr) {
            return nullptr;
        }
        State **link = link_in(*code, x);
        if (*link == nullptr) {
            *link = new (std::nothrow) State{x, *code};
        }
        return *link;
    }
    // What points to the state of an execution; null if it has none.
    static State **link_to(const Execution &x) {
        for (Code *code = first; code != nullptr; code = code->next_) {
            if (State **link = link_in(*code, x); *link != nullptr) {
                return link;
            }
        }
        return nullptr;
    }
    static State **link_in(Code &code, const Execution &x) {
        State **link = &code.states_;
        while (*link != nullptr && &(*link)->x != &x) {
            link = &(*link)->next;
        }
        return link;
    }
};

namespace {

volatile uint32_t unkept_activity;
volatile uint32_t *activity = &unkept_activity;
bool is_in_call = false; // of either engine
uint32_t entry_count = 0;
int32_t fuel_limit = 0;

uint64_t joined(uint32_t high, uint32_t low) {
    return uint64_t(high) << 32 | low;
}

void set_accumulator(Context &context, uint64_t bits) {
    context.registers[ACC] = uint32_t(bits);
    context.high = uint32_t(bits >> 32);
}

uint32_t limit_of(uint32_t bytes) {
    return bytes > margin ? bytes - margin : 0;
}

// The host may have moved it.
void show_memory(Context &context, const Execution &x) {
    context.memory = number_of(x.memory);
    context.memory_bytes = x.memory_bytes;
    context.limit = limit_of(x.memory_bytes);
    context.constants_origin = context.memory + x.constants.address;
}

size_t cached_count(const State &state) {
    return std::min<size_t>(cached_globals, state.code.module.globals.size());
}

void fill_context(Context &context, const State &state) {
    const Execution &x = state.x;
    context.registers = state.registers;
    context.registers[FUEL] = uint32_t(x.fuel) + (state.is_polling ? 1 : 0);
    set_accumulator(context, x.result);
    show_memory(context, x);
    context.table = number_of(x.tables[0].entries);
    context.table_size = x.tables[0].size;
    for (size_t index = 0; index < cached_count(state); index++) {
        context.global[index] = uint32_t(x.globals[index]);
    }
    context.globals = number_of(x.globals);
    context.constants_address = x.constants.address;
    context.constants_bytes = x.constants.size;
    context.constants_limit = limit_of(x.constants.size);
    context.constants = number_of(x.constants.bytes);
    context.file_data = number_of(state.code.file.data());
    context.file_code = uint32_t(state.code.address);
    context.execution = number_of(&x);
    context.far_operands = number_of(&x.x);
    context.far = uint32_t(reinterpret_cast<uintptr_t>(&far));
    context.activity = uint32_t(reinterpret_cast<uintptr_t>(activity));
    context.activity_mark = activity_mark;
}

// Leaves in the Execution what the shared stack needs to save a paused call: its extent, and its function.
void keep_call(const Context &context, State &state) {
    Execution &x = state.x;
    const Code &code = state.code;
    const uint32_t address = context.registers[SPARE];
    const bool is_in_function = address != code.address + code.layout.entered;
    state.registers = context.registers;
    x.pc = is_in_function ? code.module.functions[function_at(code, address)] + 1 : state.exit;
    x.frame = pointer_to<uint32_t>(context.registers[FRAME]);
    x.records = pointer_to<CallRecord>(context.registers[RECORD]);
}

void suspend(const Context &context, State &state) {
    Execution &x = state.x;
    for (size_t index = 0; index < cached_count(state); index++) {
        x.globals[index] = joined(uint32_t(x.globals[index] >> 32), context.global[index]);
    }
    if (!state.is_polling) {
        x.fuel = int32_t(context.registers[FUEL]);
    }
    state.has_frames = x.trap != Trap::none;
    if (state.has_frames) {
        keep_call(context, state);
        return;
    }
    x.result = x.twice = joined(context.high, context.registers[ACC]);
    x.single = context.registers[ACC];
}

// Not 0 if the call has ended or paused.
uint32_t serve(Context &context, int32_t request) {
    State &state = *pointer_to<State>(context.owner);
    Execution &x = state.x;
    if (request == request_poll) {
        x.poll(x);
        context.registers[FUEL] = uint32_t(x.fuel) + 1;
        show_memory(context, x);
        state.is_polling = x.trap != Trap::none;
    } else if (request == request_attend) {
        show_memory(context, x);
    } else if (request == request_trap) {
        x.trap = Trap(context.registers[ACC]);
        x.is_at_fault = true;
    } else if (request == request_bytecode) {
        x.trap = Trap::paused;
        state.has_stray_frame = true;
    } else if (request == request_begin) {
        fill_context(context, state);
        state.is_polling = false;
    } else if (request == request_suspend) {
        suspend(context, state);
    }
    return request == request_finish || x.trap != Trap::none ? 1 : 0;
}

bool has_enough_memory(const State &state) {
    return state.x.memory_bytes >= state.code.layout.memory_bytes && !state.has_stray_frame;
}

Trap continue_as_bytecode(State &state) {
    state.x.result = state.registers[ACC];
    state.x.trap = Trap::none;
    return transfer_to_bytecode(state) ? wasm::run(state.x) : Trap::stack;
}

// In native code if there is a state.
Trap run_in(State *state, Execution &x) {
    x.fuel = fuel_limit != 0 ? std::min(x.fuel, fuel_limit) : x.fuel;
    is_in_call = true;
    if (state == nullptr) {
        x.trap = wasm::run(x);
    } else {
        using Start = void (*)(State *, uint32_t (*)(Context &, int32_t));
        entry_count++;
        *activity = activity_mark;
        reinterpret_cast<Start>(state->code.address + state->code.layout.start)(state, serve);
        *activity = 0;
        if (state->has_stray_frame) {
            x.trap = continue_as_bytecode(*state);
        }
    }
    is_in_call = false;
    return x.trap;
}

} // namespace

Trap begin_call(Execution &x, const Module &module, uint32_t function) {
    State *state = Registry::state_for(x, module);
    if (state == nullptr) {
        return run_in(nullptr, x);
    }
    state->has_frames = false;
    state->is_polling = false;
    state->stays_bytecode = function < x.imports || !has_enough_memory(*state);
    if (state->stays_bytecode) {
        return run_in(nullptr, x);
    }
    const Code &code = state->code;
    constexpr unsigned call_units = 3;
    state->exit = x.pc + call_units;
    state->registers[SPARE] = uint32_t(code.address) + code.layout.enter;
    state->registers[FRAME] = number_of(x.frame);
    state->registers[RECORD] = number_of(x.records - 1);
    x.result = code.address + entries_of(code)[function].offset;
    return run_in(state, x);
}

Trap resume_call(Execution &x, const Module &module) {
    State *state = Registry::state_for(x, module);
    if (state != nullptr && !state->has_frames && !state->stays_bytecode) {
        state->stays_bytecode = !has_enough_memory(*state) || !transfer_to_native(*state);
    }
    return run_in(state != nullptr && state->has_frames ? state : nullptr, x);
}

bool show_as_bytecode(Execution &x) {
    State *const *link = Registry::link_to(x);
    return link == nullptr || !(*link)->has_frames || transfer_to_bytecode(**link);
}

void forget(const Execution *x) {
    if (State **link = x != nullptr ? Registry::link_to(*x) : nullptr) {
        delete std::exchange(*link, (*link)->next);
    }
}

// --- the interface

Code::Code(const Module &of_module, Bytes in_file, uintptr_t at_address, const Layout &with_layout)
    : module(of_module), file(in_file), address(at_address), layout(with_layout),
      next_(std::exchange(Registry::first, this)) {}

Code::~Code() {
    while (states_ != nullptr) {
        if (states_->has_frames) { // a failed call loses its backtrace
            states_->x.pc = states_->exit;
        }
        delete std::exchange(states_, states_->next);
    }
    Code **link = &Registry::first;
    while (*link != this) {
        link = &(*link)->next_;
    }
    *link = next_;
}

bool Code::withdraw() {
    if (is_in_call) { // its instance holds the stack
        return false;
    }
    for (State *state = states_; state != nullptr; state = state->next) {
        Instance &instance = wasm::Work::of(state->x);
        // A call whose frames could not be saved cannot resume in either engine.
        const bool can_resume = state->has_frames && instance.paused() && instance.claim_stack();
        if (can_resume && !transfer_to_bytecode(*state)) {
            return false;
        }
    }
    return true;
}

void keep_activity_in(volatile uint32_t &word) {
    activity = &word;
}

Activity::Activity(bool is_active) : before_(*activity) {
    *activity = is_active ? activity_mark : 0;
}

Activity::~Activity() {
    *activity = before_;
}

uint32_t entries() {
    return entry_count;
}

void limit_fuel(int32_t fuel) {
    fuel_limit = fuel;
}

} // namespace kube32::wasm::native
