// Compiles into RAM that has the addresses of mapped flash.
#include "session_native.hpp"

#include "native_checker.hpp"

#include <algorithm>
#include <array>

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

void SessionEngine::paused() {
    if (alternates_ && !code_) {
        code_.emplace(*module_, place_, reinterpret_cast<uintptr_t>(place_.data()), layout_);
    } else if (alternates_ && code_->withdraw()) {
        code_.reset();
    }
}

} // namespace kube32::core
