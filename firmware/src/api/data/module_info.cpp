#include "module_info.hpp"

#include "kube32/api/formats/releases.hpp"
#include "kube32/formats/sha256.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/api_workloads.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/wasm/pod_abi.hpp"

namespace kube32::api {

namespace {

constexpr WordList pod_exports =
#define K32_ABI_EXPORT(name, kind, params, result) #name " "
#include "kube32/generated/abi_table.inc"
#undef K32_ABI_EXPORT
    ;

// The imports of the pod ABI. It notes the release that added the newest of them.
struct DatedImports final : wasm::Imports {
    Error find(std::string_view module, std::string_view name, Bytes params, Bytes results,
               uint16_t &number) const override {
        if (const std::string_view since = added[name].str();
            module == "env" && release_of(since) > release_of(min_release)) {
            min_release = since;
        }
        // The loader's own refusals come first, as in the simulator.
        if (Error error = wasm::AbiImports().find(module, name, params, results, number); !refusal) {
            refusal = std::move(error);
        }
        number = 0;
        return {};
    }

    const Value added = Value::wrap(new_functions);
    mutable std::string min_release;
    mutable Error refusal;
};

} // namespace

Error inspect_module(Bytes content, Value &status, std::string *min_release) {
    DatedImports imports;
    wasm::LoadOptions options;
    options.pod_rules = options.translates = false;
    options.imports = &imports;
    wasm::MemorySource source(content, true);
    wasm::Module module;
    if (Error error = wasm::Module::load(source, options, module)) {
        return error;
    }
    Error refusal;
    if (!module.has_memory) {
        refusal = Error::of(ErrorKind::refused, text::module_refusals::memory_none);
    } else {
        refusal = imports.refusal ? std::move(imports.refusal) : wasm::check_exports(module);
    }
    if (refusal) {
        return refusal;
    }
    if (min_release != nullptr) {
        *min_release = imports.min_release;
    }
    status = make_json("{sha256:$,sizeBytes:$,podKind:$,exports:[]}", hex(module.digest), content.size(),
                       wasm::entry_point(module).empty() ? "request" : "entry-point");
    for (const std::string_view name : pod_exports) {
        if (module.find(name) != nullptr) {
            status.edit("exports").push(name);
        }
    }
    return {};
}

} // namespace kube32::api
