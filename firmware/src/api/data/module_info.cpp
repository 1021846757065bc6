// Inspects modules of the current and of the legacy ABI.
#include "module_info.hpp"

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

// "ii:I" for (i32, i32) -> (i64).
std::string signature_letters(Bytes params, Bytes results) {
    std::string letters = cat(as_text(params), ":", as_text(results));
    for (char &code : letters) {
        code = code == wasm::i32 ? 'i' : code == wasm::i64 ? 'I' : code;
    }
    return letters;
}

// Accepts all imports and notes which ABI they fit.
struct EitherAbi final : wasm::Imports {
    Error find(std::string_view module, std::string_view name, Bytes params, Bytes results,
               uint16_t &number) const override {
        Error error = wasm::AbiImports().find(module, name, params, results, number);
        fits_legacy = fits_legacy && module == "env" &&
                      WordList(legacy_imports).has(cat(name, ":", signature_letters(params, results)));
        has_legacy_only = has_legacy_only || error || number == missing;
        if (!refusal) {
            refusal = std::move(error);
        }
        number = 0;
        return {};
    }

    mutable Error refusal; // by the current ABI
    mutable bool fits_legacy = true;
    mutable bool has_legacy_only = false;
};

// Whether all signatures fit the legacy ABI, and at least one does not fit the current ABI.
bool uses_legacy_abi(const wasm::Module &module, const EitherAbi &imports) {
    bool has_handler = false;
    for (const std::string_view name : pod_exports) {
        if (const wasm::Export *found = module.find(name)) {
            if (found->kind != wasm::ExportKind::func) {
                return false;
            }
            const wasm::FuncType &type = module.type_of(found->index);
            if (!WordList(": :i").has(signature_letters(module.params(type), module.results(type)))) {
                return false;
            }
            has_handler = has_handler || WordList("k32_handle k32_tick k32_event").has(name);
        }
    }
    return imports.fits_legacy && module.find("memory") != nullptr &&
           (has_handler || (imports.has_legacy_only && !wasm::entry_point(module).empty()));
}

} // namespace

Error inspect_module(Bytes content, Value &status, bool *is_legacy) {
    EitherAbi imports;
    wasm::LoadOptions options;
    options.pod_rules = options.translates = false;
    options.imports = &imports;
    wasm::MemorySource source(content, true);
    wasm::Module module;
    if (Error error = wasm::Module::load(source, options, module)) {
        return error;
    }
    Error refusal;
    const bool legacy = uses_legacy_abi(module, imports);
    if (!module.has_memory) {
        refusal = Error::of(ErrorKind::refused, text::module_refusals::memory_none);
    } else if (!legacy) {
        refusal = imports.refusal ? std::move(imports.refusal) : wasm::check_exports(module);
    }
    if (refusal) {
        return refusal;
    }
    if (is_legacy != nullptr) {
        *is_legacy = legacy;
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
