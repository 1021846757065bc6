// The last step of a function's translation: chooses superinstructions, and turns op numbers into opcodes.
#include "sequences.hpp"

#include "arithmetic.hpp"
#include "emitter.hpp"

#include <algorithm>

namespace kube32::wasm {

namespace {

// The number of each op by its label.
namespace numbered {
#define K32_GAP(counter) K32_GAP_AT(counter)
#define K32_GAP_AT(counter) gap_##counter,
enum : uint16_t {
#define AT(label) label,
#define NONE K32_GAP(__COUNTER__)
#include "interpreter_rows.inc"
    none,
};
static_assert(unsigned(none) == OPS);
} // namespace numbered

constexpr size_t longest_sequence = 4;
using Sequence = std::array<uint16_t, longest_sequence>;

constexpr Sequence sequences[] = {
#define K32_SEQUENCE(a, b, c, d) {numbered::a, numbered::b, numbered::c, numbered::d},
#include "sequences.inc"
};
static_assert(std::ranges::is_sorted(sequences), "sequences.inc must be in the order of the op numbers");

// How many ops `sequence` has if `ahead` begins with them, else 0.
size_t matched_length(const Sequence &sequence, const Sequence &ahead) {
    size_t length = 0;
    for (; length < longest_sequence && sequence[length] != numbered::none; length++) {
        if (sequence[length] != ahead[length]) {
            return 0;
        }
    }
    return length;
}

} // namespace

unsigned first_op(unsigned handler) {
    return handler < OPS ? handler : sequences[handler - OPS][0];
}

// A superinstruction replaces only the opcode of its first instruction. The others keep theirs, so each
// remains a branch target and the place of its own traps. Going backwards, each instruction gets the handler
// that leaves the fewest dispatches from there to the end.
void Emitter::assign_handlers() {
    const OpCodes codes = op_codes();
    Sequence ahead; // the ops from this instruction on
    ahead.fill(numbered::none);
    std::array<uint32_t, longest_sequence> dispatches{}; // from each of the following instructions on
    for (uint32_t at = start_of(here()); at != 0; at = start_of(at)) {
        Unit &opcode = code_[start_ + at];
        if (!has_handler(opcode)) {
            __builtin_trap(); // the translator chose a form that does not exist
        }
        ahead = {uint16_t(opcode), ahead[0], ahead[1], ahead[2]};
        unsigned handler = opcode;
        size_t length = 1;
        const auto before = [](const Sequence &one, const Sequence &other) {
            return one[0] != other[0] ? one[0] < other[0] : one[1] < other[1];
        };
        for (const Sequence *found =
                 std::lower_bound(std::begin(sequences), std::end(sequences), ahead, before);
             found != std::end(sequences) && !before(ahead, *found); found++) {
            const size_t ops = matched_length(*found, ahead);
            // Of two equal choices the longer is better, because a branch may leave early.
            if (ops != 0 && (dispatches[ops - 1] < dispatches[length - 1] ||
                             (dispatches[ops - 1] == dispatches[length - 1] && ops > length))) {
                handler = OPS + unsigned(found - sequences);
                length = ops;
            }
        }
        opcode = Unit(codes[handler]);
        dispatches = {dispatches[length - 1] + 1, dispatches[0], dispatches[1], dispatches[2]};
    }
}

} // namespace kube32::wasm
