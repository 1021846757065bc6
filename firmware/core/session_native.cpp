// Compiles into RAM that has the addresses of mapped flash.
#include "session_native.hpp"

#include "native_checker.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>

extern "C" uint8_t native_code_start[]; // platform/xtensa_qemu/memory.ld

namespace kube32::core {

namespace {

// `probe` loads a second module.
constexpr size_t native_place_bytes = 1 << 20;
std::array<bool, 2> is_native_place_taken;

class VectorSink final : public wasm::CodeSink {
  public:
    explicit VectorSink(std::vector<uint8_t> &into) : into_(into) {}
    Error take(Bytes piece) override {
        into_.insert(into_.end(), piece.begin(), piece.end());
        return {};
    }

  private:
    std::vector<uint8_t> &into_;
};

} // namespace

bool NativeFile::compile(const wasm::Module &module) {
    using Status = wasm::native::Compiler::Status;
    wasm::native::Compiler compiler(module);
    Status status = Status::working;
    while (status == Status::working) {
        status = compiler.measure();
    }
    if (status != Status::done) {
        return false;
    }
    layout = compiler.layout();
    bytes.reserve(layout.bytes);
    VectorSink sink(bytes);
    while (compiler.write(sink) == Status::working) { // the checker notices a file that ends early
    }
    return true;
}

Neighbor::Neighbor(size_t stack_bytes) : stack(stack_bytes) {
    // (func (export "f") (param i32 i64 i64 i64)) calls itself, as deep as its first argument says.
    static constexpr std::array<uint8_t, 53> recursive{
        0, 97, 115, 109, 1,  0, 0,   0,  1,   8,  1, 96, 4,  127, 126, 126, 126, 0,
        3, 2,  1,   0,   7,  5, 1,   1,  102, 0,  0, 10, 22, 1,   20,  0,   32,  0,
        4, 64, 32,  0,   65, 1, 107, 32, 1,   32, 2, 32, 3,  16,  0,   11,  11};
    wasm::MemorySource source(recursive);
    wasm::Instance::Options options;
    options.stack = &stack;
    if (wasm::Module::load(source, {.pod_rules = false}, module_) ||
        instance_.start(module_, *this, options)) {
        std::abort();
    }
}

void Neighbor::call() {
    constexpr uint64_t depth = 8;
    constexpr wasm::Value garbage{0x7E, 0xDEADBEEFDEADBEEF}; // an i64
    const std::array<wasm::Value, 4> arguments{{{0x7F, depth}, garbage, garbage, garbage}};
    wasm::Trap trap = wasm::Trap::none;
    static_cast<void>(instance_.call(*module_.find("f"), arguments, {}, trap)); // a small stack overflows
}

SessionEngine::~SessionEngine() {
    if constexpr (wasm::native::is_available) {
        if (!place_.empty()) {
            is_native_place_taken[size_t(place_.data() - native_code_start) / native_place_bytes] = false;
        }
    }
}

std::string SessionEngine::choose(std::string_view name, const wasm::Module &module) {
    if (name != "native" && name != "alternating") {
        return "unknown engine";
    }
    NativeFile file;
    if (!file.compile(module)) {
        return {};
    }
    if (std::string violation = check_native_code(module, file.bytes, file.layout); !violation.empty()) {
        return violation;
    }
    if constexpr (wasm::native::is_available) {
        const size_t number = is_native_place_taken[0] ? 1 : 0;
        is_native_place_taken[number] = true;
        place_ = {native_code_start + number * native_place_bytes, file.bytes.size()};
        std::copy(file.bytes.begin(), file.bytes.end(), place_.begin());
        module_ = &module;
        layout_ = file.layout;
        alternates_ = name == "alternating";
        code_.emplace(module, place_, reinterpret_cast<uintptr_t>(place_.data()), layout_);
    }
    return {};
}

void SessionEngine::share_stack(wasm::Instance::Options &options) {
    const size_t bytes = options.stack_bytes != 0 ? options.stack_bytes : size_t(limits::pod_stack_bytes);
    options.stack = &neighbor_.emplace(bytes).stack;
}

void SessionEngine::paused() {
    if (neighbor_) {
        neighbor_->call();
    }
    if (alternates_ && !code_) {
        code_.emplace(*module_, place_, reinterpret_cast<uintptr_t>(place_.data()), layout_);
    } else if (alternates_ && code_->withdraw()) {
        code_.reset();
    }
}

} // namespace kube32::core
