#include "native_thunks.hpp"

#include "xtensa_decoder.hpp"

#include <algorithm>

namespace kube32::core {

namespace {

using namespace wasm::native;

class ThunkReader {
  public:
    ThunkReader(Bytes file, uint32_t address) : file_(file), address_(address) {}
    bool matches() const { return matches_; }

    MachineInstruction take(MachineInstruction::Kind kind) {
        const MachineInstruction found = decode_xtensa(file_, address_);
        address_ += found.length;
        matches_ = matches_ && found.kind == kind;
        return found;
    }
    // It returns a pointer into the constant segment if `margin` bytes follow, and else changes only LIMIT.
    void take_constant_lookup() {
        take_load(offsetof(Context, constants_origin));
        take_with_pointer(MachineInstruction::subtract);
        take_load(offsetof(Context, constants_limit));
        const uint32_t elsewhere = take_with_pointer(MachineInstruction::branch_unless_below).target;
        take_load(offsetof(Context, constants));
        take_with_pointer(MachineInstruction::add);
        take_load(offsetof(Context, limit));
        take(MachineInstruction::ret);
        matches_ = matches_ && elsewhere == address_;
        take_load(offsetof(Context, constants_origin));
        take_with_pointer(MachineInstruction::add);
    }

  private:
    void take_load(int32_t field) {
        const MachineInstruction found = take(MachineInstruction::load);
        matches_ =
            matches_ && found.to == LIMIT && found.s == CONTEXT && found.number == field && found.bytes == 4;
    }
    MachineInstruction take_with_pointer(MachineInstruction::Kind kind) {
        const MachineInstruction found = take(kind);
        matches_ = matches_ && found.s == TEMP && found.t == LIMIT && (found.is_branch() || found.to == TEMP);
        return found;
    }

    Bytes file_;
    uint32_t address_;
    bool matches_ = true;
};

} // namespace

std::optional<Thunk> read_thunk(Bytes file, uint32_t address, const Routines &routines) {
    ThunkReader reader(file, address);
    const bool tries_constants = decode_xtensa(file, address).kind == MachineInstruction::load;
    if (tries_constants) {
        reader.take_constant_lookup();
    }
    const MachineInstruction offset = reader.take(MachineInstruction::constant);
    const uint32_t routine = reader.take(MachineInstruction::jump).target;
    const auto &exact = routines.exact;
    const auto kind = unsigned(std::find(exact.begin(), exact.end(), routine) - exact.begin());
    const bool fits_margin = offset.number + sizeof(uint64_t) <= margin;
    const bool may_try_constants = AccessKind::is_load(kind) && fits_margin;
    const bool has_offset = offset.to == LIMIT && offset.number >= 0;
    if (!reader.matches() || !has_offset || kind == exact.size() || (tries_constants && !may_try_constants)) {
        return std::nullopt;
    }
    return Thunk{kind, offset.number};
}

} // namespace kube32::core
