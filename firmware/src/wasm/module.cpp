// What a module tells of itself once it is loaded.
#include "kube32/wasm/module.hpp"

#include "leb128.hpp"

#include <algorithm>

namespace kube32::wasm {

const Export *Module::find(std::string_view name) const {
    for (const Export &entry : exports) {
        if (name_of(entry) == name) {
            return &entry;
        }
    }
    return nullptr;
}

void Module::place_code(const Unit *start) {
    for (const Unit *&function : functions) {
        function = start + reinterpret_cast<uintptr_t>(function) / sizeof(Unit);
    }
}

void Module::copy_elements(const Segment &segment, uint32_t from, std::span<uint32_t> into) const {
    if (!segment.has_mapped_elements) {
        std::copy_n(elements.data() + segment.first + from, into.size(), into.data());
        return;
    }
    const uint8_t *group = mapped.data() + segment.first; // the loader has validated these numbers
    for (size_t entry = 0; entry < from + into.size(); entry++) {
        Leb128 index(32, false);
        while (index.take(*group++) == Leb128::State::more) {
        }
        if (entry >= from) {
            into[entry - from] = uint32_t(index.value());
        }
    }
}

std::string_view Module::missing_name(uint32_t import) const {
    for (const Missing &entry : missing) {
        if (entry.import == import) {
            return {names.data() + entry.name, entry.name_bytes};
        }
    }
    return {};
}

std::string type_text(Bytes params, Bytes results) {
    const auto list = [](Bytes types) {
        std::string text("(");
        for (size_t i = 0; i < types.size(); i++) {
            text += i == 0 ? "" : ", ";
            text += types[i] == i32   ? "i32"
                    : types[i] == i64 ? "i64"
                    : types[i] == f32 ? "f32"
                    : types[i] == f64 ? "f64"
                                      : "funcref";
        }
        return text + ")";
    };
    return list(params) + " -> " + list(results);
}

} // namespace kube32::wasm
