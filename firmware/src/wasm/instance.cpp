// Starts a module, calls it, gives its memory and tables their sizes.
#include "work.hpp"

#include "native/runtime.hpp"
#include "ops.hpp"

#include "kube32/base/assert.hpp"
#include "kube32/base/pod_pool.hpp"
#include "kube32/generated/messages.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace kube32::wasm {

namespace {

Error no_memory() {
    return Error(ErrorKind::memory, "no memory left for the pod");
}

// Not inlined: its strings would enlarge the stack frame of every call's end.
[[gnu::noinline]] Error out_of_memory_trap(Trap trap, uint64_t limit) {
    const auto &cause = trap == Trap::unreachable ? text::traps::unreachable : text::traps::memory_bounds;
    return Error::of(ErrorKind::trap, text::traps::memory_limit, limit, cause.text);
}

} // namespace

std::string trap_text(Trap trap, uint64_t timeout_ms, std::string_view function) {
    switch (trap) {
    case Trap::memory_bounds:
        return std::string(text::traps::memory_bounds.text);
    case Trap::table_bounds:
        return std::string(text::traps::table_bounds.text);
    case Trap::stack:
        return std::string(text::traps::stack.text);
    case Trap::null_element:
        return std::string(text::traps::null_element.text);
    case Trap::signature:
        return std::string(text::traps::signature.text);
    case Trap::integer_overflow:
        return std::string(text::traps::integer_overflow.text);
    case Trap::divide_by_zero:
        return std::string(text::traps::divide_by_zero.text);
    case Trap::conversion:
        return std::string(text::traps::conversion.text);
    case Trap::unreachable:
        return std::string(text::traps::unreachable.text);
    case Trap::deadline:
        return filled(text::traps::deadline, {Field(timeout_ms)});
    case Trap::not_offered:
        return filled(text::traps::not_offered, {Field(function)});
    default:
        return std::string(text::traps::interrupted.text);
    }
}

Error plan_memory(const Module &module, std::optional<uint64_t> memory_limit, MemoryPlan &plan) {
    namespace refusals = text::module_refusals;
    uint64_t limit = 0;
    if (memory_limit) {
        limit = *memory_limit;
    } else {
        const uint64_t most = limits::pod_memory_default_max_bytes;
        limit = module.memory.maximum
                    ? std::min<uint64_t>(most, uint64_t(*module.memory.maximum) * page_bytes)
                    : most;
        limit = std::max(limit, std::min<uint64_t>(page_bytes, most));
    }
    plan.sub_page = limit < page_bytes;
    const uint64_t pages = plan.sub_page ? 1 : std::min<uint64_t>(limit / page_bytes, 65536);
    if (module.memory.minimum > pages) {
        return Error::of(ErrorKind::refused, refusals::memory_limit, module.memory.minimum, limit, pages);
    }
    plan.limit_bytes = plan.sub_page ? limit : pages * page_bytes;
    const uint64_t declared_bytes = uint64_t(module.memory.maximum.value_or(65536)) * page_bytes;
    plan.most_bytes = !module.has_memory ? 0
                      : plan.sub_page    ? limit
                                         : std::min(plan.limit_bytes, declared_bytes);
    // A pool reserves only an explicit limit: the default maximum may be more than the whole pool.
    const bool grows_on_demand = memory::pod_pool_bytes() != 0 && !memory_limit;
    plan.reserved_bytes = grows_on_demand
                              ? std::min(plan.most_bytes, uint64_t(module.memory.minimum) * page_bytes)
                              : plan.most_bytes;
    for (uint32_t i = 0; i < module.data_segments.size(); i++) {
        const Segment &segment = module.data_segments[i];
        const uint64_t end = uint64_t(segment.offset) + segment.size;
        if (segment.mode == Mode::active && end > plan.limit_bytes) {
            return Error::of(ErrorKind::refused, refusals::data_limit, i, end, limit);
        }
    }
    return {};
}

Instance::Instance() = default;

Instance::~Instance() {
    give_memory();
    if constexpr (native::is_available) {
        native::forget(execution_.get());
    }
}

Error Instance::start(const Module &module, Host &host, const Options &options, Trap *trap) {
    Error error = make(module, host, options);
    if (!error) {
        error = initialise();
    }
    if (!error && module.start && !options.restore) {
        claim_stack();
        const Trap result = run(*module.start);
        error = ended(result, {});
        if (trap != nullptr) {
            *trap = result;
        }
    }
    return error;
}

Error Instance::make(const Module &module, Host &host, const Options &options) {
    module_ = &module;
    host_ = &host;
    call_timeout_ms_ = options.call_timeout_ms;
    explains_oom_ = options.explains_oom;
    Error error = plan_memory(module, options.memory_limit, plan_);
    if (error) {
        return error;
    }
    execution_.reset(new (std::nothrow) Execution());
    if (options.stack == nullptr) {
        own_stack_.reset(new (std::nothrow) Stack(
            options.stack_bytes != 0 ? options.stack_bytes : size_t(limits::pod_stack_bytes)));
    }
    shared_stack_ = options.stack != nullptr ? options.stack : own_stack_.get();
    if (shared_stack_ != nullptr) {
        stack_ = {shared_stack_->slots_.data(), shared_stack_->slots_.size()};
    }
    tables_.reset(new (std::nothrow) Array<uint32_t, TableAllocator>[module.tables.size()]);
    if (!execution_ || stack_.empty() || !tables_ || !globals_.resize(module.globals.size()) ||
        !dropped_data_.resize(module.data_segments.size()) ||
        !dropped_elements_.resize(module.element_segments.size())) {
        return no_memory();
    }
    pages_ = module.has_memory ? (plan_.sub_page ? 1 : module.memory.minimum) : 0;
    if (!memory_.reserve(plan_.reserved_bytes)) {
        return no_memory();
    }
    for (uint32_t i = 0; i < module.globals.size(); i++) {
        globals_[i] = module.globals[i].initial;
    }
    Execution &x = *execution_;
    x.stack = stack_.data();
    x.memory = memory_.data();
    const uint64_t bytes = plan_.sub_page ? plan_.limit_bytes : uint64_t(pages_) * page_bytes;
    x.memory_bytes = module.has_memory ? uint32_t(std::min<uint64_t>(bytes, 0xFFFFFFFFu)) : 0;
    x.fuel = fuel_per_look;
    x.globals = globals_.data();
    x.functions = module.functions.data();
    x.function_types = module.function_types.data();
    x.imports = uint32_t(module.imports.size());
    x.host_call = Work::host_call;
    x.poll = Work::poll;
    x.slow = Work::slow;
    x.owner = this;
    const OpCodes codes = op_codes();
    call_code_ = Unit(codes[op_call]);
    host_call_code_ = Unit(codes[op_call_host]);
    entry_[3] = Unit(codes[op_exit]);
    for (uint32_t i = 0; i < module.tables.size(); i++) {
        if (!tables_[i].resize(module.tables[i].minimum)) {
            return no_memory();
        }
        std::fill(tables_[i].begin(), tables_[i].end(), no_function);
        show_table(i);
    }
    return {};
}

void Instance::show_table(uint32_t index) {
    execution_->tables[index] = {tables_[index].data(), uint32_t(tables_[index].size())};
}

Error Instance::initialise() {
    Trap trap = Trap::none;
    for (uint32_t i = 0; i < module_->element_segments.size() && trap == Trap::none; i++) {
        const Segment &segment = module_->element_segments[i];
        if (segment.mode == Mode::active) {
            const uint32_t operands[] = {segment.offset, 0, segment.size};
            Work::init_table(*this, segment.table, i, operands, trap);
        }
        dropped_elements_[i] = segment.mode != Mode::passive;
    }
    for (uint32_t i = 0; i < module_->data_segments.size() && trap == Trap::none; i++) {
        const Segment &segment = module_->data_segments[i];
        if (segment.mode == Mode::active) {
            const uint32_t operands[] = {segment.offset, 0, segment.size};
            Work::init_memory(*this, i, operands, trap);
        } else if (segment.mode == Mode::constant) {
            execution_->constants = {module_->content(segment).data(), segment.offset, segment.size};
        }
        dropped_data_[i] = segment.mode != Mode::passive;
    }
    return trap == Trap::none ? Error() : Error(ErrorKind::trap, trap_text(trap, 0));
}

// Inlined, because each level of calls costs an Xtensa core a spill of its register window.
[[gnu::always_inline]] inline Trap Instance::run(uint32_t function) {
    const uint32_t imports = uint32_t(module_->imports.size());
    entry_[0] = function < imports ? host_call_code_ : call_code_;
    entry_[1] = 0;
    entry_[2] = Unit(function < imports ? function : function - imports);
    called_ = function;
    Execution &x = *execution_;
    x.pc = entry_;
    x.trap = Trap::none;
    x.is_at_fault = false;
    set_pinned(true); // the interpreter keeps its pointer across host functions
    x.memory = memory_.data();
    x.frame = stack_.data();
    x.records = first_record();
    if constexpr (native::is_available) {
        return native::begin_call(x, *module_, function);
    }
    return wasm::run(x);
}

// Behind the record of the outermost call.
CallRecord *Instance::first_record() const {
    const auto end = reinterpret_cast<uintptr_t>(stack_.data() + stack_.size());
    return reinterpret_cast<CallRecord *>(end - end % alignof(CallRecord));
}

std::vector<Frame> Instance::frames(Trap trap, size_t most) const {
    std::vector<Frame> found;
    if (execution_ == nullptr || !holds_stack()) {
        return found;
    }
    if constexpr (native::is_available) {
        if (!native::show_as_bytecode(*execution_)) {
            return found;
        }
    }
    const auto &starts = module_->functions;
    const CallRecord *record = execution_->records;
    // An instruction that called somebody has passed by; a loop that ran too long is at its beginning.
    const bool is_there = trap == Trap::deadline || (execution_->is_at_fault && trap != Trap::stack);
    const Unit *pc = execution_->pc - (is_there ? 0 : 1);
    while (found.size() < most) {
        if (starts.empty() || std::less<>()(pc, starts[0]) ||
            !std::less<>()(pc, starts[0] + module_->code_units)) {
            break; // it came from the node
        }
        const Unit *const *next = std::upper_bound(starts.begin(), starts.end(), pc);
        found.push_back({uint32_t(next - starts.begin()) - 1, uint32_t(pc - next[-1])});
        if (record >= first_record()) {
            break;
        }
        pc = record++->pc - 1;
    }
    return found;
}

Error Instance::call(const Export &entry, std::span<const Value> arguments, std::span<Value> results,
                     Trap &trap) {
    const FuncType &type = module_->type_of(entry.index);
    const Bytes params = module_->params(type);
    const Bytes gives = module_->results(type);
    trap = Trap::none;
    if (paused_) {
        return Error(ErrorKind::argument, "another call is paused");
    }
    if (arguments.size() != params.size() || results.size() < gives.size() ||
        std::max(type.param_slots, type.result_slots) + 16U > stack_.size()) {
        return Error(ErrorKind::argument, "call does not match type " + type_text(params, gives));
    }
    claim_stack();
    uint32_t slot = 0;
    for (size_t i = 0; i < params.size(); i++) {
        if (arguments[i].type != params[i]) {
            return Error(ErrorKind::argument, "call does not match type " + type_text(params, gives));
        }
        stack_[slot++] = uint32_t(arguments[i].bits);
        if (is_wide(params[i])) {
            stack_[slot++] = uint32_t(arguments[i].bits >> 32);
        }
    }
    trap = run(entry.index);
    return ended(trap, results);
}

Error Instance::resume(uint64_t bits, std::span<Value> results, Trap &trap) {
    if (!paused_ || results.size() < module_->type_of(called_).results) {
        return Error(ErrorKind::argument, "no matching call is paused");
    }
    set_pinned(false); // it may have been in the way of others
    if (!claim_stack()) {
        trap = Trap::stack;
        return ended(trap, results);
    }
    set_pinned(true);
    execution_->memory = memory_.data();
    execution_->result = bits;
    execution_->trap = Trap::none;
    execution_->is_at_fault = false;
    if constexpr (native::is_available) {
        trap = native::resume_call(*execution_, *module_);
    } else {
        trap = wasm::run(*execution_);
    }
    return ended(trap, results);
}

Error Instance::stop(Trap why) {
    return ended(why, {});
}

// Why a call came back: its results, an Error, or that it is paused.
Error Instance::ended(Trap trap, std::span<Value> results) {
    KUBE32_ASSERT(!is_pinned_ || execution_->memory == memory_.data());
    paused_ = trap == Trap::paused;
    set_pinned(paused_ && host_->pins_memory());
    if (paused_) {
        return {};
    }
    if (saved_stack_ != nullptr) {
        memory::give_back(std::exchange(saved_stack_, nullptr));
    }
    host_->call_ended();
    if (std::exchange(grow_refused_, false) && explains_oom_ &&
        (trap == Trap::unreachable || trap == Trap::memory_bounds)) {
        return out_of_memory_trap(trap, memory_.size());
    }
    if (trap != Trap::none) {
        const std::string_view function =
            trap == Trap::not_offered ? module_->missing_name(missing_) : std::string_view();
        return Error(ErrorKind::trap, trap_text(trap, call_timeout_ms_, function));
    }
    const Bytes gives = module_->results(module_->type_of(called_));
    uint32_t slot = 0;
    for (size_t i = 0; i < gives.size(); i++) {
        const uint8_t type_code = gives[i];
        uint64_t bits = 0;
        if (gives.size() == 1) {
            const Execution &x = *execution_;
            bits = type_code == f32     ? x.single
                   : type_code == f64   ? x.twice
                   : is_wide(type_code) ? x.result
                                        : uint32_t(x.result);
        } else {
            bits = stack_[slot++];
            if (is_wide(type_code)) {
                bits |= uint64_t(stack_[slot++]) << 32;
            }
        }
        results[i] = {type_code, bits};
    }
    return {};
}

void Instance::set_pinned(bool is_pinned) {
    if (std::exchange(is_pinned_, is_pinned) != is_pinned) {
        is_pinned ? memory_.pin() : memory_.unpin();
    }
}

PodMemory Instance::memory() {
    return {memory_.data(), execution_->memory_bytes, plan_.limit_bytes};
}

void Instance::give_memory() {
    memory_.release();
    leave_stack();
    plan_.most_bytes = 0;
    if (execution_ != nullptr) {
        execution_->memory = nullptr;
        execution_->memory_bytes = 0;
    }
}

uint32_t Instance::memory_pages() const {
    return pages_;
}

std::span<const uint32_t> Instance::table(uint32_t index) const {
    return tables_[index];
}

bool Instance::resize_table(uint32_t index, uint32_t size) {
    auto &entries = tables_[index];
    const Limits &declared = module_->tables[index];
    const size_t old = entries.size();
    if (size > limits::pod_table_elements || (declared.maximum && size > *declared.maximum) ||
        !entries.resize(size)) {
        return false;
    }
    if (size > old) {
        std::fill(entries.data() + old, entries.data() + size, no_function);
    }
    show_table(index);
    return true;
}

void Instance::set_table_entry(uint32_t index, uint32_t entry, uint32_t function) {
    tables_[index][entry] = function;
}

bool Instance::resize_memory(uint32_t pages, uint32_t keep) {
    Execution &x = *execution_;
    uint64_t bytes = x.memory_bytes;
    if (!plan_.sub_page) {
        bytes = uint64_t(pages) * page_bytes;
        // 4 GiB less one byte: sizes are numbers of 32 bits.
        if (bytes > plan_.most_bytes || bytes > 0xFFFFFFFFu) {
            return false;
        }
        const bool was_pinned = is_pinned_;
        set_pinned(false); // the interpreter reloads its pointer after memory.grow
        const bool fits = bytes <= memory_.size() || memory_.reserve(bytes);
        set_pinned(was_pinned);
        x.memory = memory_.data(); // also a failure may have moved it
        if (!fits) {
            return false;
        }
        pages_ = pages;
        x.memory_bytes = uint32_t(bytes);
    }
    if (keep < bytes) {
        std::memset(memory_.data() + keep, 0, size_t(bytes - keep));
    }
    return true;
}

uint32_t Instance::data_segments() const {
    return uint32_t(dropped_data_.size());
}

uint32_t Instance::element_segments() const {
    return uint32_t(dropped_elements_.size());
}

bool Instance::is_dropped(bool data, uint32_t index) const {
    const Segment &segment = data ? module_->data_segments[index] : module_->element_segments[index];
    // A segment without content is the same, dropped or not.
    if (!data && module_->tables.empty()) {
        return false; // nobody sees it
    }
    return segment.mode == Mode::passive && segment.size != 0 &&
           (data ? dropped_data_[index] : dropped_elements_[index]) != 0;
}

std::string Instance::blocker_text(bool data, uint32_t index) {
    return data ? filled(text::blockers::dropped_data, {Field(index)})
                : filled(text::blockers::dropped_elem, {Field(index)});
}

} // namespace kube32::wasm
