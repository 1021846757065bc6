// The checker rejects a wrong version of each optimization of the generator.
#include "../core/native_checker.hpp"
#include "../core/session_native.hpp"
#include "../core/xtensa_decoder.hpp"
#include "../src/wasm/native/routines.hpp"

#include "testing.hpp"

#include <functional>

namespace native_checker_test {

using namespace kube32;
using namespace kube32::wasm::native;
using Machine = core::MachineInstruction;

// Its data is a constant segment.
// (module (import "env" "f" (func $host)) (memory 1) (global (mut i32) (i32.const 1024))
//   (func $frame (param i32) (local i32)
//     (global.set 0 (local.tee 1 (i32.sub (global.get 0) (i32.const 32))))
//     (i32.store (local.get 1) (i32.popcnt (local.get 1)))
//     (if (i32.and (local.get 0) (i32.const 16)) (then (i32.store offset=4 (local.get 1) (local.get 1))))
//     (i32.store offset=28 (local.get 1) (local.get 1)))
//   (func $held (param i32 i32) (i32.store (i32.xor (local.get 0) (local.get 1)) (i32.load (local.get 1))))
//   (func $wide (param i32 i64) (i64.store (local.get 0) (i64.add (local.get 1) (local.get 1))))
//   (func $table (param i32) (block (block (br_table 0 1 0 1 (local.get 0))) (call $host)))
//   (func $short (param i32) (loop (br_if 0 (local.tee 0 (i32.rem_u (local.get 0) (i32.const 3000))))))
//   (func $slow (param i32) (memory.fill (local.get 0) (local.get 0) (memory.grow (local.get 0))))
//   (data (i32.const -1024) "constant"))
constexpr uint8_t source[] = {
    0,   97, 115, 109, 1,   0,   0,   0,   1,   18,  4,   96,  0,   0,   96,  1,   127, 0,   96,  2,   127,
    127, 0,  96,  2,   127, 126, 0,   2,   9,   1,   3,   101, 110, 118, 1,   102, 0,   0,   3,   7,   6,
    1,   2,  3,   1,   1,   1,   5,   3,   1,   0,   1,   6,   7,   1,   127, 1,   65,  128, 8,   11,  10,
    123, 6,  43,  1,   1,   127, 35,  0,   65,  32,  107, 34,  1,   36,  0,   32,  1,   32,  1,   105, 54,
    2,   0,  32,  0,   65,  16,  113, 4,   64,  32,  1,   32,  1,   54,  2,   4,   11,  32,  1,   32,  1,
    54,  2,  28,  11,  15,  0,   32,  0,   32,  1,   115, 32,  1,   40,  2,   0,   54,  2,   0,   11,  12,
    0,   32, 0,   32,  1,   32,  1,   124, 55,  3,   0,   11,  18,  0,   2,   64,  2,   64,  32,  0,   14,
    3,   0,  1,   0,   1,   11,  16,  0,   11,  11,  15,  0,   3,   64,  32,  0,   65,  184, 23,  112, 34,
    0,   13, 0,   11,  11,  13,  0,   32,  0,   32,  0,   32,  0,   64,  0,   252, 11,  0,   11,  11,  15,
    1,   0,  65,  128, 120, 11,  8,   99,  111, 110, 115, 116, 97,  110, 116, 0,   18,  16,  107, 117, 98,
    101, 51, 50,  46,  99,  111, 110, 115, 116, 97,  110, 116, 115, 0};
enum Function : uint8_t { frame = 1, held, wide, table, short_loop, slow, routines_entry };

struct AnyImports final : wasm::Imports {
    Error find(std::string_view, std::string_view, Bytes, Bytes, uint16_t &number) const override {
        number = 0;
        return {};
    }
};

struct Found : Machine {
    uint32_t address;
    uint32_t end() const { return address + length; }
};

struct Fixture {
    Fixture() {
        wasm::MemorySource bytes(source);
        REQUIRE(!wasm::Module::load(bytes, {.pod_rules = false, .imports = &imports}, module));
        REQUIRE(file.compile(module));
        routines = Routines::at(entry(routines_entry));
        REQUIRE(violation() == "");
    }
    std::string violation() const { return core::check_native_code(module, file.bytes, file.layout); }
    void rejects(std::string_view rule) const { CHECK_MESSAGE(violation().starts_with(rule), violation()); }
    uint32_t entry(Function function) const {
        return load_le<uint32_t>(file.bytes.data() + function * sizeof(Entry));
    }
    // The first such instruction from an address.
    Found find(uint32_t address, const std::function<bool(const Machine &)> &matches) const {
        for (;;) {
            const Machine found = core::decode_xtensa(file.bytes, address);
            REQUIRE(found.kind != Machine::illegal);
            if (found.kind == Machine::illegal || matches(found)) {
                return {found, address};
            }
            const bool is_before_table = found.kind == Machine::call && found.target == routines.table_jump;
            address += found.length + (is_before_table ? 3 * case_bytes : 0);
        }
    }
    Found find(uint32_t address, Machine::Kind kind) const {
        return find(address, [kind](const Machine &found) { return found.kind == kind; });
    }
    Found find_constant(uint32_t address, int32_t number) const {
        return find(address, [number](const Machine &found) {
            return found.kind == Machine::constant && found.number == number;
        });
    }
    Assembler at(uint32_t address) {
        Assembler out;
        out.begin(address, MutableBytes(file.bytes).subspan(address));
        return out;
    }

    AnyImports imports;
    wasm::Module module;
    core::NativeFile file;
    Routines routines{};
};

TEST_CASE_FIXTURE(Fixture, "the checker verifies the one check of a stack frame") {
    const Found size = find_constant(entry(frame), 32);
    SUBCASE("too small a size") {
        at(size.address).move_constant(TEMP, 31);
        rejects("an access is not covered by a bounds check");
    }
    SUBCASE("a skip that tests another register") {
        const Found skip = find(entry(frame), [](const Machine &found) {
            return found.kind == Machine::branch_if_below && found.t == LIMIT;
        });
        at(skip.address).branch(Condition::below, FUEL, LIMIT, skip.target);
        rejects("the stack frame is not checked");
    }
    SUBCASE("an address that changes on one path") {
        const Found test = find(size.end(), Machine::branch);
        const Found store = find(test.end(), Machine::store);
        at(store.address).add_constant(FIRST_PINNED, FIRST_PINNED, 4);
        rejects("an access is not covered by a bounds check");
    }
    SUBCASE("an address that changes before a distant label") {
        const Found first = find(size.end(), Machine::store);
        const Found second = find(first.end(), [](const Machine &found) { return found.length == 3; });
        at(first.address).add_constant(FIRST_PINNED, FIRST_PINNED, 4);
        at(second.address).branch(Condition::equal, ACC, ACC, find(second.end(), Machine::ret).address);
        rejects("the address of the stack frame has changed");
    }
}

TEST_CASE_FIXTURE(Fixture, "the checker verifies a test of one bit") {
    const Found test = find(entry(frame), Machine::branch);
    at(test.address).branch_constant(Condition::disjoint, ACC, 16, test.address);
    rejects("a loop uses no fuel");
}

TEST_CASE_FIXTURE(Fixture, "the checker verifies the operands of far arithmetic") {
    const Found pointer = find(entry(frame), [](const Machine &found) {
        return found.kind == Machine::load && found.s == CONTEXT && found.to == TEMP;
    });
    const Found store = find(pointer.end(), Machine::store);
    at(store.address).store(Register(store.t), TEMP, 16);
    rejects("an access is not covered by a bounds check");
}

TEST_CASE_FIXTURE(Fixture, "the checker verifies where registers are saved") {
    const auto is_in_record = [](const Machine &found) { return found.s == RECORD && found.number == 4; };
    const Found save = find(entry(frame), is_in_record);
    SUBCASE("beyond the call record") {
        at(save.address).store(FIRST_PINNED, RECORD, 8);
        rejects("a call record is misused");
    }
    SUBCASE("restored from the slot") {
        at(find(save.end(), is_in_record).address).load(FIRST_PINNED, FRAME, 4);
        rejects("a register is not restored");
    }
}

TEST_CASE_FIXTURE(Fixture, "the checker notices a value that a thunk overwrites") {
    SUBCASE("the accumulator, while ACC holds a temporary") {
        const Found keep = find(entry(held), Machine::move);
        const Found call = find(keep.end(), Machine::call);
        Assembler out = at(keep.address - 3);
        out.branch(Condition::below, ACC, LIMIT, keep.address + call.length);
        out.call(call.target);
        out.move_constant(ACC, 0);
        out.move_constant(ACC, 0);
    }
    SUBCASE("the accumulator's high word") {
        const Found reload = find(entry(wide), [](const Machine &found) {
            return found.kind == Machine::load && found.s == CONTEXT;
        });
        at(reload.address).move_constant(ACC, 0);
    }
    rejects("a register is read after its value was lost");
}

TEST_CASE_FIXTURE(Fixture, "the checker verifies a thunk that tries the constant segment") {
    const Found load = find(entry(held), Machine::call);
    REQUIRE(core::decode_xtensa(file.bytes, load.target).kind == Machine::load);
    SUBCASE("with the limit of the memory") {
        at(find(load.target, Machine::subtract).end()).load(LIMIT, CONTEXT, offsetof(Context, limit));
    }
    SUBCASE("with a signed comparison") {
        const Found test = find(load.target, Machine::branch_unless_below);
        at(test.address).branch(Condition::not_less, TEMP, LIMIT, test.target);
    }
    SUBCASE("for a store") {
        at(find(load.target, Machine::jump).address)
            .jump(routines.exact[AccessKind{4, true, false}.number()]);
    }
    rejects("a bounds check has no thunk");
}

TEST_CASE_FIXTURE(Fixture, "the checker verifies a table and a call of the host") {
    const Found test = find(entry(table), Machine::branch_if_below_number);
    REQUIRE(test.number == 3);
    SUBCASE("one case more") {
        at(test.address).branch_constant(Condition::below, ACC, 4, test.target);
        rejects("a table is too short");
    }
    SUBCASE("a test of another register") {
        at(test.address).branch_constant(Condition::below, FUEL, 3, test.target);
        rejects("a table is unbounded");
    }
    SUBCASE("an import that the module lacks") {
        at(find_constant(test.target, 0).address).move_constant(ACC, 1);
        rejects("an unknown import");
    }
}

TEST_CASE_FIXTURE(Fixture, "the checker verifies an unrolled loop") {
    const Found literal = find(entry(short_loop), Machine::literal);
    const Found leaves = find(literal.end(), Machine::branch_if_zero);
    const Found repeats = find(leaves.end(), Machine::branch_unless_zero);
    REQUIRE(find(leaves.end(), Machine::divide).address < repeats.address);
    SUBCASE("a first copy that branches back") {
        at(leaves.address).branch_constant(Condition::equal, Register(leaves.s), 0, repeats.target);
        rejects("a loop uses no fuel");
    }
    SUBCASE("a branch back that tests another register") {
        at(repeats.address).branch_constant(Condition::unequal, ACC, 0, repeats.target);
        rejects("fuel is not checked");
    }
    SUBCASE("no poll") {
        at(repeats.end()).set_right_shift(0);
        rejects("fuel is not checked");
    }
    SUBCASE("a literal divisor of 0") {
        at(literal.target).word(0);
        rejects("a divisor may be zero");
    }
}

TEST_CASE_FIXTURE(Fixture, "the checker verifies the calls of slow ops") {
    const Found grow = find(entry(slow), Machine::call);
    SUBCASE("memory.grow without a reload of the memory's address") {
        at(grow.address).call(routines.slow);
        rejects("a moved memory or table is not found again");
    }
    SUBCASE("memory.fill with operands after the frame") {
        at(find(grow.end(), Machine::constant).address).move_constant(ACC, 60);
        rejects("operands are outside the frame");
    }
}

} // namespace native_checker_test
