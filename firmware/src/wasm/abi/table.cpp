// The functions and exports of the pod ABI as modules declare them.
#include "host_call.hpp"

#include "kube32/generated/messages.hpp"

namespace kube32::wasm {

namespace refusals = text::module_refusals;

// The names of the groups take no flash.
static consteval AbiFunction row(std::string_view name, std::string_view params, std::string_view result,
                                 std::string_view group, abi::Grant grant) {
    return {name, params, result, grant, group == "files" || group == "blobs", group == "kernel"};
}

constexpr AbiFunction abi_table[abi_functions] = {
#define K32_ABI_FUNCTION(name, params, result, group, grant)                                                 \
    row(#name, params, result, #group, abi::Grant::grant),
#include "kube32/generated/abi_table.inc"
#undef K32_ABI_FUNCTION
};

constexpr WasiFunction wasi_table[] = {
#define K32_WASI_FUNCTION(name, params, result) {#name, params, sizeof(result) > 1, 0, -1},
#define K32_WASI_UNSUPPORTED(name, params, error, fd) {#name, params, true, abi::wasi::error, fd},
#include "kube32/generated/abi_table.inc"
#undef K32_WASI_FUNCTION
#undef K32_WASI_UNSUPPORTED
};

namespace {

struct AbiExport {
    std::string_view name;
    std::string_view kind;
    std::string_view params;
    std::string_view result;
};
constexpr AbiExport abi_exports[] = {
#define K32_ABI_EXPORT(name, kind, params, result) {#name, #kind, params, result},
#include "kube32/generated/abi_table.inc"
#undef K32_ABI_EXPORT
};

uint8_t code_of(char letter) {
    return letter == 'I' ? i64 : letter == 'f' ? f32 : i32;
}

// Whether value types of a module are these letters: i, I and f.
bool are(Bytes types, std::string_view letters) {
    return std::equal(types.begin(), types.end(), letters.begin(), letters.end(),
                      [](uint8_t type, char letter) { return type == code_of(letter); });
}

// "(i32, i64) -> (f32)" for the letters of the table.
std::string signature(std::string_view params, std::string_view result) {
    std::string types;
    for (const std::string_view letters : {params, result}) {
        std::transform(letters.begin(), letters.end(), std::back_inserter(types),
                       [](char letter) { return char(code_of(letter)); });
    }
    const Bytes all = as_bytes(types);
    return type_text(all.first(params.size()), all.subspan(params.size()));
}

bool makes_pod(const AbiExport &entry) {
    return entry.kind != "life_cycle" || entry.name == "k32_init";
}

// The exports that make a pod, with commas.
std::string makers() {
    std::string names;
    for (const AbiExport &entry : abi_exports) {
        if (makes_pod(entry)) {
            names += names.empty() ? "" : ", ";
            names += entry.name;
        }
    }
    return names;
}

// A foreign name for a message: one line, not endless.
std::string short_name(std::string_view name) {
    std::string shown(name.substr(0, 64));
    for (char &c : shown) {
        c = uint8_t(c) < 0x20 || c == 0x7F ? '?' : c;
    }
    return name.size() > 64 ? shown + "..." : shown;
}

constexpr uint16_t wasi_number(std::string_view name) {
    for (const WasiFunction &function : wasi_table) {
        if (name == function.name) {
            return uint16_t(abi_functions + (&function - wasi_table));
        }
    }
    return Imports::missing;
}

Error check_wasi_type(const WasiFunction &function, Bytes params, Bytes results) {
    const std::string_view result = function.has_result ? "i" : "";
    if (are(params, function.params) && are(results, result)) {
        return {};
    }
    return Error::of(ErrorKind::refused, refusals::wasi_type, function.name, type_text(params, results),
                     signature(function.params, result));
}

bool accepts_params(const AbiExport &entry, Bytes params) {
#define K32_ABI_OTHER_TYPE(export_name, letters)                                                             \
    if (entry.name == #export_name && are(params, letters)) {                                                \
        return true;                                                                                         \
    }
#include "kube32/generated/abi_table.inc"
#undef K32_ABI_OTHER_TYPE
    return are(params, entry.params);
}

} // namespace

Error AbiImports::find(std::string_view module, std::string_view name, Bytes params, Bytes results,
                       uint16_t &number) const {
    if (module == abi::wasi::module_name) {
        number = wasi_number(name);
        return number == missing ? Error()
                                 : check_wasi_type(wasi_table[number - abi_functions], params, results);
    }
    if (module != "env") {
        return Error::of(ErrorKind::refused, refusals::import_module, short_name(module), short_name(name));
    }
    number = missing;
    for (const AbiFunction &function : abi_table) {
        if (function.name != name) {
            continue;
        }
        if (!are(params, function.params) || !are(results, function.result)) {
            return Error::of(ErrorKind::refused, refusals::import_type, name, type_text(params, results),
                             signature(function.params, function.result));
        }
        if (!function.is_for_kernel) {
            number = uint16_t(&function - abi_table);
        }
    }
    return {};
}

Error check_exports(const Module &module) {
    static constexpr const char *kinds[] = {"func", "table", "memory", "global"};
    bool is_pod = false;
    for (const AbiExport &entry : abi_exports) {
        const Export *found = module.find(entry.name);
        if (found == nullptr) {
            continue;
        }
        if (found->kind != ExportKind::func) {
            return Error::of(ErrorKind::refused, refusals::export_kind, entry.name, kinds[int(found->kind)]);
        }
        const FuncType &type = module.type_of(found->index);
        const Bytes params = module.params(type);
        const Bytes results = module.results(type);
        if (!accepts_params(entry, params) || (!results.empty() && !are(results, entry.result))) {
            return Error::of(ErrorKind::refused, refusals::export_type, entry.name,
                             type_text(params, results), signature(entry.params, entry.result));
        }
        is_pod = is_pod || makes_pod(entry);
    }
    return is_pod ? Error() : Error::of(ErrorKind::refused, refusals::no_export, makers());
}

std::string_view entry_point(const Module &module) {
    for (const AbiExport &entry : abi_exports) {
        if (entry.kind == "entry_point" && module.find(entry.name) != nullptr) {
            return entry.name;
        }
    }
    return {};
}

std::string_view constructor(const Module &module) {
    for (const auto &[name, caller] : abi::constructors) {
        const Export *found = module.find(name);
        if (found == nullptr || found->kind != ExportKind::func ||
            (!caller.empty() && module.find(caller) != nullptr)) {
            continue;
        }
        const FuncType &type = module.type_of(found->index);
        if (module.params(type).empty() && module.results(type).empty()) {
            return name;
        }
    }
    return {};
}

bool reads_arguments(const Module &module) {
    constexpr uint16_t args_get = wasi_number("args_get");
    return std::count(module.imports.begin(), module.imports.end(), args_get) != 0;
}

} // namespace kube32::wasm
