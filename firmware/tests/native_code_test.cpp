// The assembler refuses what it cannot encode, the compiler confirms only its own file, and the checker
// notices damaged code. Native code runs in tests/contract/native.
#include "../core/native_checker.hpp"
#include "../core/session_native.hpp"
#include "../core/xtensa_decoder.hpp"
#include "../src/wasm/native/conventions.hpp"

#include "kube32/generated/speed.hpp"

#include "testing.hpp"

#include <functional>

namespace native_code_test {

using namespace kube32;
using namespace kube32::wasm::native;
using Machine = core::MachineInstruction;

bool encodes(const std::function<void(Assembler &)> &emit) {
    std::array<uint8_t, 8> buffer{};
    Assembler out;
    out.begin(1 << 20, buffer);
    emit(out);
    return !out.has_failed();
}

// The module of speed.yaml, which has a loop with a load and a store.
struct Compiled {
    Compiled() {
        wasm::MemorySource source(speed::module);
        REQUIRE(!wasm::Module::load(source, {}, module));
        REQUIRE(file.compile(module));
    }
    std::string violation() const { return core::check_native_code(module, file.bytes, file.layout); }
    // The function's last instruction for which `matches` holds.
    uint32_t last(const std::function<bool(const Machine &, uint32_t)> &matches) const {
        uint32_t found = 0;
        uint32_t address = load_le<uint32_t>(file.bytes.data());
        for (Machine next; next.kind != Machine::ret; address += next.length) {
            next = core::decode_xtensa(file.bytes, address);
            found = matches(next, address) ? address : found;
        }
        REQUIRE(found != 0);
        return found;
    }
    Assembler at(uint32_t address) {
        Assembler out;
        out.begin(address, MutableBytes(file.bytes).subspan(address));
        return out;
    }
    bool is_confirmed() const {
        struct Copy final : wasm::CodeSink {
            Error take(Bytes piece) override {
                bytes.insert(bytes.end(), piece.begin(), piece.end());
                return {};
            }
            std::vector<uint8_t> bytes;
        } copy;
        Compiler compiler(module);
        Compiler::Status status = compiler.adopt(file.bytes);
        if (status == Compiler::Status::done) {
            do {
                status = compiler.write(copy);
            } while (status == Compiler::Status::working);
        }
        return status == Compiler::Status::done && copy.bytes == file.bytes;
    }

    wasm::Module module;
    core::NativeFile file;
};

TEST_CASE("the assembler takes each field up to its limit, and no further") {
    constexpr uint32_t after = (1 << 20) + 4;
    for (const uint32_t more : {0, 1}) {
        const bool fits = more == 0;
        CHECK(encodes([=](Assembler &out) { out.branch(Condition::less, a2, a3, after + 127 + more); }) ==
              fits);
        CHECK(encodes([=](Assembler &out) { out.branch(Condition::less, a2, a3, after - 128 - more); }) ==
              fits);
        CHECK(encodes([=](Assembler &out) { out.narrow_branch(Condition::equal, a2, after + 63 + more); }) ==
              fits);
        CHECK(encodes([=](Assembler &out) { out.narrow_branch(Condition::equal, a2, after - more); }) ==
              fits);
        CHECK(encodes([=](Assembler &out) { out.jump(after + 131071 + more); }) == fits);
        CHECK(encodes([=](Assembler &out) { out.call(after + 524284 + 4 * more); }) == fits);
        CHECK(encodes([=](Assembler &out) { out.call(after + more); }) == fits);
        CHECK(encodes([=](Assembler &out) { out.load(a2, a3, 1020 + 4 * more); }) == fits);
        CHECK(encodes([=](Assembler &out) { out.load(a2, a3, 4 + more); }) == fits);
        CHECK(encodes([=](Assembler &out) { out.load_literal(a2, after - 8 + 4 * more); }) == fits);
        CHECK(encodes([=](Assembler &out) { out.move_constant(a2, 32767 + int32_t(more)); }) == fits);
        CHECK(encodes([=](Assembler &out) { out.add_constant(a2, a3, 32639 + int32_t(more)); }) == fits);
        CHECK(encodes([=](Assembler &out) { out.shift_by(Shift::left, a2, a3, 31 + more); }) == fits);
    }
}

TEST_CASE("a stored file is confirmed only if every byte is the compiler's") {
    Compiled compiled;
    CHECK(compiled.is_confirmed());
    for (uint8_t &byte : compiled.file.bytes) {
        byte ^= 4;
        CHECK(!compiled.is_confirmed());
        byte ^= 4;
    }
}

TEST_CASE("the checker notices damaged code") {
    Compiled compiled;
    REQUIRE(compiled.violation().empty());
    const uint32_t check = compiled.last([](const Machine &found, uint32_t) {
        return found.kind == Machine::branch_if_below && found.t == LIMIT;
    });
    const uint32_t loop = compiled.last(
        [](const Machine &found, uint32_t address) { return found.is_branch() && found.target < address; });
    const Machine back = core::decode_xtensa(compiled.file.bytes, loop);
    std::string_view expected;
    SUBCASE("a missing bounds check") {
        Assembler out = compiled.at(check);
        out.set_right_shift(0);
        out.set_right_shift(0);
        expected = "an access is not covered by a bounds check";
    }
    SUBCASE("a check of another register") {
        compiled.at(check).branch(Condition::below, FUEL, LIMIT, check + 6);
        expected = "a bounds check is of another address";
    }
    SUBCASE("a larger offset") {
        const uint32_t store = compiled.last(
            [](const Machine &found, uint32_t) { return found.kind == Machine::store && found.s == TEMP; });
        compiled.at(store).store(ACC, TEMP, 4);
        expected = "an access is not covered by a bounds check";
    }
    SUBCASE("a branch into an instruction") {
        compiled.at(loop).branch_constant(Condition::unequal, FUEL, 0, back.target + 1);
        expected = "a jump does not reach an instruction";
    }
    SUBCASE("a loop that skips its poll") {
        compiled.at(loop + back.length - fuel_check_bytes).add_constant(ACC, ACC, -1);
        expected = "a loop uses no fuel";
    }
    SUBCASE("a write to the memory's address") {
        compiled.at(check).negate(MEMORY, ACC);
        expected = "a reserved or unsaved register is written";
    }
    CHECK_MESSAGE(compiled.violation().starts_with(expected), compiled.violation());
}

} // namespace native_code_test
