// One sweep over a function finds its instructions and labels. A second tracks what each register and slot
// holds. All knowledge is dropped at a label, unless only short forward branches lead there.
#include "native_checker.hpp"

#include "../src/wasm/native/generator.hpp"
#include "native_thunks.hpp"
#include "xtensa_decoder.hpp"

#include <algorithm>
#include <vector>

namespace kube32::core {

namespace checker {

namespace {

using namespace wasm::native;
using Machine = MachineInstruction;

constexpr uint32_t longest_hop = 24;
// Where a register is saved, if not at an offset in the frame.
constexpr int32_t unsaved = -1;
constexpr int32_t in_record = -2;

struct Known {
    enum Kind : uint8_t {
        number,
        constant, // `amount`
        pointer,  // `amount` bytes after a place in memory or in the globals
        limit,    // LIMIT plus `amount`
        frame_end,
        lost,    // a call or another path has overwritten the register
        callers, // the caller's value of the register `amount`
    };
    Kind kind = number;
    bool is_nonzero = false;
    bool is_writable = false;
    uint32_t id = 0; // equal numbers have the same; a pointer has that of the number that was added to MEMORY
    int32_t amount = 0;
    int32_t proven = 0; // so many bytes follow the number as an address, or the pointer's place
    int32_t low = 0;    // the bytes after that place which the last check has covered
    int32_t high = 0;
    int32_t cases = 0; // unless it is 0, the number is below this

    bool is_data() const { return kind == number || kind == constant; }
    bool operator==(const Known &) const = default;
};

struct Knowledge {
    std::array<Known, 16> registers;
    std::array<Known, tracked_slots> slots;
    int32_t frame = 0; // how far FRAME and RECORD have moved
    int32_t record = 0;
};

// What is the same for all functions.
struct File {
    const wasm::Module &module;
    Bytes bytes;
    const Layout &layout;
    std::vector<uint32_t> entries{}; // of the functions and the routines
    std::vector<uint32_t> callable{};
    Routines routines{};
    uint32_t first_thunk = 0;

    Machine at(uint32_t address) const { return decode_xtensa(bytes, address); }
    bool is_trap(uint32_t address) const {
        return address == routines.unreachable || address == routines.outside ||
               address == routines.divide_by_zero || address == routines.integer_overflow;
    }
    bool continues(const Machine &instruction) const {
        const bool leaves = is_trap(instruction.target) || instruction.target == routines.table_jump;
        return instruction.kind < Machine::jump || (instruction.kind == Machine::call && !leaves);
    }
};

class FunctionChecker {
  public:
    FunctionChecker(const File &file, uint32_t entry, uint32_t bound)
        : file_(file), entry_(entry), bound_(bound) {}
    // Null if the function is sound.
    const char *run();
    uint32_t address() const { return at_; }

  private:
    enum Mark : uint8_t { start = 1, hop_target = 2, label = 4 };
    struct Hop {
        uint32_t target;
        Knowledge knowledge;
    };
    bool require(bool holds, const char *rule) {
        violation_ = violation_ == nullptr && !holds ? rule : violation_;
        return holds;
    }
    uint8_t marks(uint32_t address) const {
        return address - entry_ < marks_.size() ? marks_[address - entry_] : 0;
    }
    Known fresh() { return {Known::number, false, false, ++ids_}; }
    Known constant(int32_t value) { return {Known::constant, value != 0, false, ++ids_, value}; }

    void find_instructions();
    void forget_all();
    void arrive(bool is_entered);
    void merge(Known &into, const Known &other);
    template <class Change> void learn(uint32_t id, Change change);
    void write(unsigned to, Known value);
    void execute(const Machine &instruction);
    void add_constant(const Machine &instruction);
    void add(const Machine &instruction);
    void access(const Machine &instruction);
    void access_record(const Machine &instruction);
    void save(unsigned which, int32_t place);
    void access_frame(const Machine &instruction);
    void access_context(const Machine &instruction);
    void check_stack(const Machine &instruction);
    void check_fuel(const Machine &instruction);
    void check_fuel_of_branch();
    bool check_stack_frame(uint32_t address, const Machine *skip);
    void leave_block();
    void check_bounds(const Machine &instruction);
    bool is_epilogue(uint32_t address) const;
    void branch(const Machine &instruction);
    void check_table();
    void check_slow_op(uint32_t routine);
    void call(const Machine &instruction);
    void ret();

    const File &file_;
    const uint32_t entry_;
    const uint32_t bound_;
    std::vector<uint8_t> marks_;
    std::vector<Hop> hops_;
    const char *violation_ = nullptr;
    uint32_t at_ = 0;
    uint32_t next_ = 0;
    uint32_t end_ = 0;
    uint32_t ids_ = 0;
    Knowledge now_;
    // A check before the first jump can cover a register or slot at every label. It points into `now_`.
    Known *stack_frame_ = nullptr;
    int32_t stack_frame_bytes_ = 0;
    bool has_jumped_ = false;
    // The prologue establishes these.
    bool is_in_body_ = false;
    bool has_record_ = false;
    int32_t frame_bytes_ = -1;
    int32_t body_record_ = 0;
    std::array<int32_t, 16> saved_at_{}; // the offset in the frame for each register
};

// --- the sweeps

void FunctionChecker::find_instructions() {
    marks_.assign(bound_ - entry_, 0);
    uint32_t furthest = entry_;
    int32_t last_number = 0;
    int32_t cases_left = 0;
    for (at_ = entry_; at_ <= furthest && violation_ == nullptr; at_ = end_) {
        const Machine instruction = file_.at(at_);
        end_ = at_ + instruction.length;
        if (!require(instruction.kind != Machine::illegal && end_ <= bound_, "not an allowed instruction")) {
            return;
        }
        marks_[at_ - entry_] |= start;
        if (instruction.kind == Machine::constant || instruction.kind == Machine::branch_if_below_number) {
            last_number = instruction.number;
        }
        if (cases_left > 0) {
            require(instruction.kind == Machine::jump, "a table is too short");
            cases_left--;
            end_ = at_ + case_bytes;
        } else if (instruction.kind == Machine::call && instruction.target == file_.routines.table_jump) {
            cases_left = last_number;
        }
        if (cases_left > 0 || file_.continues(instruction)) {
            furthest = std::max(furthest, end_);
        }
        const bool jumps = instruction.is_branch() || instruction.kind == Machine::jump;
        if (jumps && instruction.target - entry_ < marks_.size()) {
            const bool is_hop = instruction.target > at_ && instruction.target - at_ <= longest_hop;
            marks_[instruction.target - entry_] |= is_hop ? hop_target : label;
            furthest = std::max(furthest, instruction.target);
        }
    }
}

const char *FunctionChecker::run() {
    find_instructions();
    saved_at_.fill(unsaved);
    forget_all();
    now_.registers[SPARE] = {Known::callers, false, false, 0, SPARE};
    bool is_entered = true;
    for (at_ = violation_ == nullptr ? entry_ : at_; at_ < end_ && violation_ == nullptr;) {
        const Machine instruction = file_.at(at_);
        next_ = at_ + instruction.length;
        if (marks(next_) == 0) { // the unused byte of a table's entry
            next_ = std::min(next_ + 1, end_);
        }
        arrive(is_entered);
        execute(instruction);
        is_entered = file_.continues(instruction);
        at_ = violation_ == nullptr ? next_ : at_;
    }
    return violation_;
}

void FunctionChecker::forget_all() {
    for (unsigned index = 0; index < now_.registers.size(); index++) {
        const bool is_callers = index >= FIRST_PINNED && index < FRAME && saved_at_[index] == unsaved;
        now_.registers[index] = is_callers ? Known{Known::callers, false, false, 0, int32_t(index)} : fresh();
    }
    for (const Register fixed : {CONTEXT, FRAME, RECORD, FUEL}) {
        now_.registers[fixed] = {Known::pointer};
    }
    now_.registers[MEMORY] = {Known::pointer, false, true, 0, 0, int32_t(file_.layout.memory_bytes)};
    now_.registers[LIMIT] = {Known::limit};
    now_.registers[SPARE] = now_.registers[TEMP] = {Known::lost};
    std::generate(now_.slots.begin(), now_.slots.end(), [this] { return fresh(); });
    now_.frame = 0;
    now_.record = body_record_;
    if (stack_frame_ != nullptr) {
        stack_frame_->proven = stack_frame_bytes_;
    }
}

// On the way to a label.
void FunctionChecker::leave_block() {
    has_jumped_ = true;
    require(stack_frame_ == nullptr ||
                (stack_frame_->is_data() && stack_frame_->proven >= stack_frame_bytes_),
            "the address of the stack frame has changed");
}

void FunctionChecker::merge(Known &into, const Known &other) {
    if (into.is_data() && other.is_data() && into.id == other.id) {
        into.proven = std::min(into.proven, other.proven);
        into.is_nonzero = into.is_nonzero && other.is_nonzero;
        into.cases = into.cases == other.cases ? into.cases : 0;
    } else if (into.kind == Known::lost || other.kind == Known::lost) {
        into = {Known::lost};
    } else if (!(into == other)) {
        const int32_t proven = into.is_data() && other.is_data() ? std::min(into.proven, other.proven) : 0;
        into = fresh();
        into.proven = proven;
    }
}

// Joins the paths that lead to the current instruction.
void FunctionChecker::arrive(bool is_entered) {
    if ((marks(at_) & (label | hop_target)) != 0) {
        require(is_in_body_, "a jump into the prologue");
        require(!is_entered || (now_.frame == 0 && now_.record == body_record_),
                "the stack is displaced at a label");
    }
    for (const Hop &hop : hops_) {
        if (hop.target == at_ && !std::exchange(is_entered, true)) {
            now_ = hop.knowledge;
        } else if (hop.target == at_) {
            for (size_t index = 0; index < now_.registers.size(); index++) {
                merge(now_.registers[index], hop.knowledge.registers[index]);
            }
            for (size_t index = 0; index < now_.slots.size(); index++) {
                merge(now_.slots[index], hop.knowledge.slots[index]);
            }
        }
    }
    std::erase_if(hops_, [this](const Hop &hop) { return hop.target <= at_; });
    if (!is_entered || (marks(at_) & label) != 0) {
        if (is_entered) {
            leave_block();
        }
        forget_all();
    }
}

// --- values

// Changes what is known about every copy of a number.
template <class Change> void FunctionChecker::learn(uint32_t id, Change change) {
    const auto apply = [&](Known &known) {
        if (known.is_data() && known.id == id) {
            change(known);
        }
    };
    std::for_each(now_.registers.begin(), now_.registers.end(), apply);
    std::for_each(now_.slots.begin(), now_.slots.end(), apply);
}

void FunctionChecker::write(unsigned to, Known value) {
    const bool is_scratch = to == SPARE || to == ACC || to == TEMP;
    require(is_scratch || saved_at_[to] != unsaved, "a reserved or unsaved register is written");
    now_.registers[to] = value;
}

void FunctionChecker::execute(const Machine &instruction) {
    const Known &s = now_.registers[instruction.s];
    const Known &t = now_.registers[instruction.t];
    for (const Register scratch : {SPARE, TEMP}) {
        const bool is_read = (instruction.reads >> scratch & 1) != 0;
        require(!is_read || now_.registers[scratch].kind != Known::lost,
                "a register is read after its value was lost");
    }
    if (instruction.kind == Machine::constant && check_stack_frame(at_, nullptr)) {
        return;
    }
    switch (instruction.kind) {
    case Machine::no_effect:
        return;
    case Machine::constant:
        return write(instruction.to, constant(instruction.number));
    case Machine::literal:
        if (require(instruction.target < entry_ - exits_bytes, "a literal is outside the file")) {
            write(instruction.to, constant(load_le<int32_t>(file_.bytes.data() + instruction.target)));
        }
        return;
    case Machine::move:
        return write(instruction.to, s);
    case Machine::add_constant:
        return add_constant(instruction);
    case Machine::add:
        return add(instruction);
    case Machine::divide:
        require(t.is_nonzero, "a divisor may be zero");
        return write(instruction.to, fresh());
    case Machine::load:
    case Machine::store:
        return access(instruction);
    case Machine::subtract:
    case Machine::other:
        return write(instruction.to, fresh());
    case Machine::call:
        return call(instruction);
    case Machine::ret:
        return ret();
    default:
        return branch(instruction);
    }
}

void FunctionChecker::add_constant(const Machine &instruction) {
    if (instruction.to == instruction.s && (instruction.to == FRAME || instruction.to == RECORD)) {
        (instruction.to == FRAME ? now_.frame : now_.record) += instruction.number;
        return;
    }
    if (instruction.to == FUEL) {
        return check_fuel(instruction);
    }
    Known sum = now_.registers[instruction.s];
    if (instruction.s == FRAME) {
        sum = {Known::frame_end, false, false, 0, now_.frame};
    }
    sum.amount = int32_t(uint32_t(sum.amount) + uint32_t(instruction.number));
    if (sum.kind == Known::constant) {
        sum = constant(sum.amount);
    } else if (sum.kind == Known::pointer) {
        sum.id = 0;
    } else if (sum.kind != Known::limit && sum.kind != Known::frame_end) {
        sum = fresh();
    }
    write(instruction.to, sum);
}

void FunctionChecker::add(const Machine &instruction) {
    const Known &address = now_.registers[instruction.s];
    const bool makes_pointer = instruction.t == MEMORY && address.is_data();
    write(instruction.to,
          makes_pointer ? Known{Known::pointer, false, true, address.id, 0, address.proven} : fresh());
}

// --- memory

void FunctionChecker::access(const Machine &instruction) {
    const bool is_store = instruction.kind == Machine::store;
    if (instruction.s == FRAME) {
        return access_frame(instruction);
    }
    if (instruction.s == CONTEXT) {
        return access_context(instruction);
    }
    if (instruction.s == RECORD) {
        return access_record(instruction);
    }
    const Known &base = now_.registers[instruction.s];
    const int32_t first = base.amount + instruction.number;
    const int32_t end = first + instruction.bytes;
    const bool is_covered = (first >= 0 && end <= base.proven) || (first >= base.low && end <= base.high);
    require(base.kind == Known::pointer && is_covered, "an access is not covered by a bounds check");
    if (is_store) {
        require(base.is_writable, "a store may reach the constant segment");
        require(now_.registers[instruction.t].is_data(), "an address of the firmware is stored");
    } else {
        write(instruction.to, fresh());
    }
}

// Its first word is for the return address, and its second for the first pinned register.
void FunctionChecker::access_record(const Machine &instruction) {
    const int32_t offset = now_.record + instruction.number;
    const bool is_own =
        frame_bytes_ >= 0 && instruction.bytes == 4 && (offset == 0 || offset == record_save_offset);
    const Register which = offset == 0 ? SPARE : FIRST_PINNED;
    const Known callers{Known::callers, false, false, 0, which};
    if (instruction.kind == Machine::load) {
        const bool is_written = offset == 0 ? has_record_ : saved_at_[which] == in_record;
        require(is_own && is_written, "a call record is misused");
        return write(instruction.to, callers);
    }
    require(is_own && !is_in_body_ && now_.registers[instruction.t] == callers, "a call record is misused");
    if (offset == 0) {
        has_record_ = true;
    } else {
        save(which, in_record);
    }
}

void FunctionChecker::save(unsigned which, int32_t place) {
    saved_at_[which] = place;
    now_.registers[which] = fresh();
}

void FunctionChecker::access_frame(const Machine &instruction) {
    const int32_t offset = now_.frame + instruction.number;
    const bool is_slot =
        instruction.bytes == 4 && offset % 4 == 0 && offset >= 0 && offset + 4 <= frame_bytes_;
    if (!require(is_slot, "an access is outside the frame")) {
        return;
    }
    const auto saved = std::find(saved_at_.begin(), saved_at_.end(), offset);
    const auto slot = size_t(offset) / 4;
    if (instruction.kind == Machine::load) {
        const Known callers{Known::callers, false, false, 0, int32_t(saved - saved_at_.begin())};
        write(instruction.to, saved != saved_at_.end() ? callers
                              : slot < tracked_slots   ? now_.slots[slot]
                                                       : fresh());
        return;
    }
    const Known value = now_.registers[instruction.t];
    require(saved == saved_at_.end(), "a saved register is overwritten");
    if (!is_in_body_ && value.kind == Known::callers && value.amount == instruction.t &&
        instruction.t != SPARE) {
        save(instruction.t, offset);
    } else if (require(value.is_data(), "an address of the firmware is stored") && slot < tracked_slots) {
        now_.slots[slot] = value;
    }
}

void FunctionChecker::access_context(const Machine &instruction) {
    const bool is_load = instruction.kind == Machine::load;
    if (is_load && instruction.number == offsetof(Context, globals) && instruction.bytes == 4) {
        const auto bytes = int32_t(file_.module.globals.size() * sizeof(uint64_t));
        return write(instruction.to, {Known::pointer, false, true, 0, 0, bytes});
    }
    if (is_load && instruction.number == offsetof(Context, far_operands) && instruction.bytes == 4) {
        return write(instruction.to, {Known::pointer, false, true, 0, 0, 2 * sizeof(uint64_t)});
    }
    require(size_t(instruction.number) + instruction.bytes <= offsetof(Context, memory),
            "the context is misused");
    if (is_load) {
        write(instruction.to, fresh());
    }
}

// A branch over a call to a thunk. Two moves around that call may keep SPARE in ACC.
void FunctionChecker::check_bounds(const Machine &instruction) {
    uint32_t after = next_;
    const auto take = [&](const Machine &found, bool is_expected) {
        const bool is_taken = is_expected && marks(after) == start;
        after += is_taken ? found.length : 0;
        return is_taken;
    };
    const auto take_move = [&](Register to, Register from) {
        const Machine found = file_.at(after);
        return take(found, found.kind == Machine::move && found.to == to && found.s == from);
    };
    const bool keeps_spare = take_move(ACC, SPARE);
    const Machine slow = file_.at(after);
    const bool calls = take(slow, slow.kind == Machine::call && slow.target >= file_.first_thunk);
    const bool restores_spare = !keeps_spare || take_move(SPARE, ACC);
    const std::optional<Thunk> thunk = read_thunk(file_.bytes, slow.target, file_.routines);
    const bool is_sound = calls && restores_spare && instruction.target == after && thunk.has_value();
    if (!require(is_sound, "a bounds check has no thunk")) {
        return;
    }
    const unsigned kind = thunk->kind;
    const Known address = now_.registers[instruction.s];
    Known &pointer = now_.registers[TEMP];
    require(address.is_data() && pointer.kind == Known::pointer && pointer.id == address.id,
            "a bounds check is of another address");
    const int32_t reduction = -now_.registers[instruction.t].amount;
    const int32_t end = thunk->offset + (1 << kind / 4);
    require(reduction == 0 || (reduction > 0 && reduction + margin <= file_.layout.memory_bytes),
            "LIMIT may wrap");
    require(end <= reduction + int32_t(margin), "an offset exceeds the margin");
    const bool is_in_memory = (kind & 2) != 0 || constant_segment(file_.module) == nullptr;
    const bool is_from_address = is_in_memory && (kind & 1) == 0;
    if (is_from_address) {
        learn(address.id, [end](Known &known) { known.proven = std::max(known.proven, end); });
    }
    pointer.proven = is_in_memory ? now_.registers[instruction.s].proven : 0;
    pointer.is_writable = is_in_memory;
    pointer.id = is_in_memory ? pointer.id : 0;
    pointer.low = thunk->offset;
    pointer.high = end;
    now_.registers[keeps_spare ? ACC : SPARE] = keeps_spare ? fresh() : Known{Known::lost};
    next_ = instruction.target;
}

// Returns whether the code at the address calls `frame_check`. `skip` is a branch over that code.
bool FunctionChecker::check_stack_frame(uint32_t address, const Machine *skip) {
    const uint32_t first = address;
    const Machine move = file_.at(address);
    const bool moves = move.kind == Machine::move && move.to == ACC;
    address += moves ? move.length : 0;
    const Machine size = file_.at(address);
    address += size.length;
    const Machine check = file_.at(address);
    if (size.kind != Machine::constant || check.kind != Machine::call ||
        check.target != file_.routines.frame_check) {
        return false;
    }
    next_ = address + check.length;
    for (uint32_t inner = skip != nullptr ? first : first + 1; inner < next_; inner++) {
        require(marks(inner) <= start, "a jump into the check of the stack frame");
    }
    const unsigned source = moves ? move.s : unsigned(ACC);
    const Known checked = now_.registers[source];
    const bool skips_soundly = skip == nullptr || (skip->s == source && skip->t == LIMIT &&
                                                   skip->target == next_ && size.number <= int32_t(margin));
    require(size.to == TEMP && checked.is_data() && skips_soundly, "the stack frame is not checked");
    require(is_in_body_ && !has_jumped_ && stack_frame_ == nullptr,
            "a path avoids the check of the stack frame");
    require(now_.frame == 0 && now_.record == body_record_, "the stack is displaced at a check");
    learn(checked.id, [&size](Known &known) { known.proven = std::max(known.proven, size.number); });
    const auto is_copy = [&checked](const Known &known) { return known.is_data() && known.id == checked.id; };
    const auto pinned = std::span(now_.registers).subspan(FIRST_PINNED, pinned_registers);
    if (const auto found = std::ranges::find_if(pinned, is_copy); found != pinned.end()) {
        stack_frame_ = &*found;
    } else if (const auto slot = std::ranges::find_if(now_.slots, is_copy); slot != now_.slots.end()) {
        stack_frame_ = &*slot;
    }
    stack_frame_bytes_ = size.number;
    now_.registers[SPARE] = now_.registers[TEMP] = {Known::lost};
    if (moves) {
        now_.registers[ACC] = fresh();
    }
    return true;
}

// --- control

void FunctionChecker::check_stack(const Machine &instruction) {
    const Known &end = now_.registers[instruction.t];
    const Machine keep = file_.at(instruction.target);
    const Machine leave = file_.at(instruction.target + keep.length);
    const bool is_exit = keep.kind == Machine::move && keep.to == TEMP && keep.s == SPARE &&
                         leave.kind == Machine::call && leave.target == file_.routines.overflow;
    require(instruction.kind == Machine::branch_if_below && instruction.s == RECORD && now_.record == 0 &&
                end.kind == Known::frame_end && is_exit,
            "the prologue does not check the stack");
    frame_bytes_ = end.amount;
}

// A decrement, and a branch to a poll that leads back to it.
void FunctionChecker::check_fuel(const Machine &instruction) {
    const Machine test = file_.at(next_);
    require(instruction.s == FUEL && instruction.number == -1 && test.s == FUEL && marks(next_) == start,
            "fuel is not checked");
    if (test.kind == Machine::branch_unless_zero || test.target > at_) {
        return check_fuel_of_branch();
    }
    const Machine poll = file_.at(test.target);
    const uint32_t after_poll = test.target + poll.length;
    const Machine back = file_.at(after_poll);
    const bool returns = is_in_body_ ? after_poll == at_ && marks(test.target) != 0
                                     : back.kind == Machine::jump && back.target == at_;
    require(test.kind == Machine::branch_if_zero && poll.kind == Machine::call &&
                poll.target == file_.routines.poll && returns,
            "fuel is not checked");
    require(has_record_ && now_.frame == 0, "the prologue is incomplete");
    if (!std::exchange(is_in_body_, true)) {
        body_record_ = now_.record;
    } else {
        leave_block();
    }
    require(now_.record == body_record_, "the stack is displaced at a poll");
    next_ += test.length;
    forget_all();
}

// After the decrement: a branch back while there is fuel, or else a poll and a jump to the decrement.
void FunctionChecker::check_fuel_of_branch() {
    const Machine test = file_.at(next_);
    Machine back = test;
    next_ += test.length;
    bool needs_fuel = test.kind == Machine::branch_unless_zero;
    if (test.kind == Machine::branch_if_zero) { // it skips a jump, which reaches further
        back = file_.at(next_);
        needs_fuel =
            back.kind == Machine::jump && marks(next_) == start && test.target == next_ + back.length;
        next_ += back.length;
    }
    const Machine poll = file_.at(next_);
    const Machine again = file_.at(next_ + poll.length);
    const bool polls = poll.kind == Machine::call && poll.target == file_.routines.poll;
    require(needs_fuel && polls && again.kind == Machine::jump && again.target == at_, "fuel is not checked");
    require(back.target <= at_ && (marks(back.target) & start) != 0, "a jump does not reach an instruction");
    require(is_in_body_ && now_.frame == 0 && now_.record == body_record_,
            "the stack is displaced at a poll");
    leave_block();
}

bool FunctionChecker::is_epilogue(uint32_t address) const {
    Machine instruction = file_.at(address);
    while (instruction.kind == Machine::load ||
           (instruction.kind == Machine::add_constant && instruction.to == RECORD)) {
        address += instruction.length;
        instruction = file_.at(address);
    }
    return instruction.kind == Machine::ret;
}

void FunctionChecker::branch(const Machine &instruction) {
    if (!is_in_body_) {
        return check_stack(instruction);
    }
    if (instruction.kind == Machine::branch_if_below && now_.registers[instruction.t].kind == Known::limit) {
        return check_stack_frame(next_, &instruction) ? void() : check_bounds(instruction);
    }
    require((marks(instruction.target) & start) != 0, "a jump does not reach an instruction");
    require(now_.frame == 0 && now_.record == body_record_, "the stack is displaced at a jump");
    if ((marks(instruction.target) & label) != 0) {
        leave_block();
    }
    if (instruction.target <= at_) {
        const Machine head = file_.at(instruction.target);
        const bool uses_fuel = head.kind == Machine::add_constant && head.to == FUEL;
        require(uses_fuel || is_epilogue(instruction.target), "a loop uses no fuel");
    } else if ((marks(instruction.target) & label) == 0) {
        hops_.push_back({instruction.target, now_});
        Known &tested = hops_.back().knowledge.registers[instruction.s];
        const Known &bound = now_.registers[instruction.t];
        if (instruction.kind == Machine::branch_unless_zero) {
            tested.is_nonzero = true;
        } else if (instruction.kind == Machine::branch_if_below_number) {
            tested.cases = instruction.number;
        } else if (instruction.kind == Machine::branch_if_below && bound.kind == Known::constant) {
            tested.cases = bound.amount;
        }
    }
}

void FunctionChecker::check_table() {
    const Known &index = now_.registers[ACC];
    require(index.is_data() && index.cases > 0 && now_.frame == 0, "a table is unbounded");
    for (int32_t number = 0; number < index.cases && violation_ == nullptr; number++) {
        const uint32_t entry = next_ + case_bytes * uint32_t(number);
        require((marks(entry) & start) != 0 && file_.at(entry).kind == Machine::jump, "a table is too short");
    }
}

void FunctionChecker::check_slow_op(uint32_t routine) {
    const Routines &routines = file_.routines;
    const bool is_bulk = routine == routines.copy || routine == routines.fill;
    const Known &op = now_.registers[TEMP];
    const bool is_slow =
        op.kind == Known::constant && op.amount >= wasm::op_memory_size && op.amount < wasm::OPS;
    const bool grows = op.amount == wasm::op_memory_grow || op.amount == wasm::op_table_grow;
    require(is_bulk || is_slow, "an unknown request");
    require(routine != routines.slow || !grows, "a moved memory or table is not found again");
    const Known &slot = now_.registers[ACC];
    const int32_t end = 4 * (slot.amount + (is_bulk ? 3 : 0));
    const bool is_in_frame = slot.kind == Known::constant && slot.amount >= 0 && end <= frame_bytes_;
    require(now_.frame == 0 && is_in_frame, "operands are outside the frame");
}

void FunctionChecker::call(const Machine &instruction) {
    const Routines &routines = file_.routines;
    const uint32_t target = instruction.target;
    require(is_in_body_ && now_.record == body_record_, "a call precedes the fuel check");
    if (target == routines.host) {
        const Known &import = now_.registers[ACC];
        require(import.kind == Known::constant && uint32_t(import.amount) < file_.module.imports.size(),
                "an unknown import");
    }
    if (target == routines.indirect || target == routines.host ||
        std::binary_search(file_.callable.begin(), file_.callable.end(), target)) {
        require(body_record_ == -int32_t(record_bytes), "a call overwrites the call record");
        require(now_.frame > *std::max_element(saved_at_.begin(), saved_at_.end()) &&
                    now_.frame <= frame_bytes_,
                "a callee's frame is misplaced");
        for (size_t slot = size_t(std::max<int32_t>(now_.frame, 0)) / 4; slot < tracked_slots; slot++) {
            now_.slots[slot] = fresh();
        }
    } else if (target == routines.table_jump) {
        check_table();
    } else if (target == routines.compute) {
        require(now_.registers[ACC].kind == Known::constant && now_.frame == 0, "an unknown request");
    } else if (target == routines.slow || target == routines.grow || target == routines.copy ||
               target == routines.fill) {
        check_slow_op(target);
    } else {
        require(file_.is_trap(target) || target == routines.poll, "a call does not reach a function");
    }
    // The memory may have moved.
    for (unsigned index = 0; index < now_.registers.size(); index++) {
        if (index == SPARE || index == TEMP) {
            now_.registers[index] = {Known::lost};
        } else if (index == ACC || (saved_at_[index] != unsaved && !now_.registers[index].is_data())) {
            now_.registers[index] = fresh();
        }
    }
}

void FunctionChecker::ret() {
    require(is_in_body_ && now_.frame == 0 && now_.record == 0, "the stack is displaced at a return");
    for (unsigned index = 0; index < FRAME; index++) {
        const Known callers{Known::callers, false, false, 0, int32_t(index)};
        require(index == CONTEXT || now_.registers[index] == callers, "a register is not restored");
    }
}

// Returns whether the table of functions is in order, and whether each import has its stub.
bool read_entries(File &file) {
    const size_t imports = file.module.imports.size();
    const size_t count = file.module.function_types.size();
    for (size_t index = 0; index <= count && (index + 1) * sizeof(Entry) <= file.bytes.size(); index++) {
        const auto entry = load_le<Entry>(file.bytes.data() + index * sizeof(Entry));
        if (index < count && entry.type != file.module.function_types[index]) {
            return false;
        }
        file.entries.push_back(entry.offset);
    }
    if (file.entries.size() != count + 1 || file.entries.back() >= file.bytes.size()) {
        return false;
    }
    file.routines = Routines::at(file.entries.back());
    file.first_thunk = uint32_t(file.entries.back() + Routines::code().size() + imports * import_stub_bytes);
    file.callable.assign(file.entries.begin(), file.entries.end() - 1);
    std::sort(file.callable.begin(), file.callable.end());
    for (size_t import = 0; import < imports; import++) {
        const Machine number = file.at(file.entries[import]);
        const Machine onward = file.at(file.entries[import] + number.length);
        if (number.kind != Machine::constant || number.to != ACC || size_t(number.number) != import ||
            onward.kind != Machine::jump || onward.target != file.routines.host) {
            return false;
        }
    }
    return std::is_sorted(file.entries.begin() + ptrdiff_t(imports), file.entries.end());
}

} // namespace

} // namespace checker

std::string check_native_code(const wasm::Module &module, Bytes file, const wasm::native::Layout &layout) {
    checker::File parts{module, file, layout};
    if (file.size() != layout.bytes || !checker::read_entries(parts)) {
        return "the table of functions is wrong";
    }
    for (size_t index = module.imports.size(); index + 1 < parts.entries.size(); index++) {
        const auto function =
            std::make_unique<checker::FunctionChecker>(parts, parts.entries[index], parts.entries[index + 1]);
        if (const char *violation = function->run()) {
            std::string text = std::string(violation) + " in function ";
            Field(index).append_to(text);
            text += " at offset ";
            Field(function->address()).append_to(text);
            return text;
        }
    }
    return {};
}

} // namespace kube32::core
