// Any valid module: the compiler declines it, or writes native code that the checker accepts. A second
// compiler that adopts the file's addresses writes the same bytes.
#include "../core/native_checker.hpp"
#include "../core/session_native.hpp"

#include "kube32/wasm/pod_abi.hpp"

#include <cstdio>
#include <cstdlib>

using namespace kube32;
using namespace kube32::wasm;

namespace {

class Comparison final : public CodeSink {
  public:
    explicit Comparison(Bytes file) : rest(as_text(file)) {}
    Error take(Bytes piece) override {
        if (!rest.starts_with(as_text(piece))) {
            std::abort();
        }
        rest.remove_prefix(piece.size());
        return {};
    }

    std::string_view rest;
};

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    Module module;
    MemorySource source(Bytes(data, size), true);
    const AbiImports imports;
    core::NativeFile file;
    if (Module::load(source, {.pod_rules = false, .imports = &imports}, module) || !file.compile(module)) {
        return 0;
    }
    if (const std::string violation = core::check_native_code(module, file.bytes, file.layout);
        !violation.empty()) {
        static_cast<void>(std::fprintf(stderr, "%s\n", violation.c_str()));
        std::abort();
    }
    native::Compiler again(module);
    Comparison comparison(file.bytes);
    if (again.adopt(file.bytes) != native::Compiler::Status::done) {
        std::abort();
    }
    while (again.write(comparison) == native::Compiler::Status::working) {
    }
    if (!comparison.rest.empty() || again.layout().memory_bytes != file.layout.memory_bytes) {
        std::abort();
    }
    return 0;
}
