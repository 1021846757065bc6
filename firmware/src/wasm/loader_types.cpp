// The sections that say what a module has: types, imports, functions, tables, memory, globals, exports.
#include "loader.hpp"

#include "kube32/base/sort.hpp"

#include <algorithm>

namespace kube32::wasm {

namespace {

const char *const kinds[] = {"func", "table", "memory", "global", "tag"};

} // namespace

bool Loader::checked_type(uint8_t code) {
    const char *foreign = nullptr;
    switch (code) {
    case i32:
    case i64:
    case f32:
    case f64:
    case funcref:
        return !error_;
    case 0x7B:
        foreign = "SIMD (v128)";
        break;
    case 0x6F:
        foreign = "externref";
        break;
    case 0x69:
    case 0x74:
        foreign = "exceptions";
        break;
    case 0x63:
    case 0x64:
        foreign = "typed function references";
        break;
    case 0x6A:
    case 0x6B:
    case 0x6C:
    case 0x6D:
    case 0x6E:
    case 0x71:
    case 0x72:
    case 0x73:
    case 0x77:
    case 0x78:
        foreign = "garbage-collected types";
        break;
    default:
        return fail("invalid value type");
    }
    return refuse(Error::of(ErrorKind::refused, refusals::feature, foreign));
}

uint8_t Loader::value_type() {
    const uint8_t code = byte();
    return checked_type(code) ? code : uint8_t(none);
}

bool Loader::type_codes(uint16_t &found, uint16_t &slots) {
    found = uint16_t(count(limits::module_params, "too many parameters or results"));
    for (uint32_t i = 0; i < found; i++) {
        const uint8_t code = value_type();
        if (error_ || !keep(module_.type_codes, code)) {
            return false;
        }
        slots = uint16_t(slots + slots_of(code));
    }
    return !error_;
}

uint32_t Loader::first_equal(const FuncType &type, uint32_t index, Array<uint32_t> &buckets) const {
    const uint8_t *codes = module_.type_codes.data() + type.first;
    const size_t size = size_t(type.params) + type.results;
    uint32_t hash = 2166136261u ^ type.params;
    for (size_t i = 0; i < size; i++) {
        hash = (hash ^ codes[i]) * 16777619u;
    }
    for (size_t at = hash & (buckets.size() - 1);; at = (at + 1) & (buckets.size() - 1)) {
        if (buckets[at] == 0) {
            buckets[at] = index + 1;
            return index;
        }
        const FuncType &old = module_.types[buckets[at] - 1];
        if (old.params == type.params && old.results == type.results &&
            std::equal(codes, codes + size, module_.type_codes.data() + old.first)) {
            return buckets[at] - 1;
        }
    }
}

bool Loader::types() {
    static_assert(limits::module_items - 1 <= UINT16_MAX, "see Module::function_types");
    const uint32_t found = count(limits::module_items, "too many types");
    size_t room = 16;
    while (room < 2 * size_t(found)) {
        room *= 2;
    }
    Array<uint32_t> buckets; // number of a type + 1, by what is in it
    if (!buckets.resize(room) || !module_.types.reserve(found)) {
        return out_of_memory();
    }
    for (uint32_t i = 0; i < found && !error_; i++) {
        const uint8_t form = byte();
        if (form == 0x5F || form == 0x5E || form == 0x50 || (form >= 0x4C && form <= 0x4F)) {
            return refuse(Error::of(ErrorKind::refused, refusals::feature, "garbage-collected types"));
        }
        if (form != 0x60) {
            return fail("invalid function type");
        }
        FuncType type{uint32_t(module_.type_codes.size()), 0, 0, 0, 0, i};
        if (!type_codes(type.params, type.param_slots) || !type_codes(type.results, type.result_slots)) {
            return false;
        }
        type.same_as = first_equal(type, i, buckets);
        if (!keep(module_.types, type)) {
            return false;
        }
    }
    return !error_;
}

bool Loader::imports() {
    const uint32_t found = count(limits::module_items, "too many imports");
    for (uint32_t i = 0; i < found && !error_; i++) {
        Array<char> names;
        if (!name(names)) {
            return false;
        }
        const size_t split = names.size();
        if (!name(names)) {
            return false;
        }
        const std::string_view module(names.data(), split);
        const std::string_view field(names.data() + split, names.size() - split);
        const uint8_t kind = byte();
        if (error_ || kind >= std::size(kinds)) {
            return fail("invalid import kind");
        }
        if (kind == 4) {
            return refuse(Error::of(ErrorKind::refused, refusals::feature, "exceptions"));
        }
        if (kind != 0) {
            return refuse(Error::of(ErrorKind::refused, refusals::import_kind, kinds[kind], module, field));
        }
        const uint32_t index = u32();
        if (error_ || index >= module_.types.size()) {
            return fail("no such type");
        }
        const FuncType &type = module_.types[index];
        uint16_t number = 0;
        Error error =
            options_.imports == nullptr
                ? Error::of(ErrorKind::refused, refusals::import_module, module, field)
                : options_.imports->find(module, field, module_.params(type), module_.results(type), number);
        if (error) {
            return refuse(std::move(error));
        }
        if (number == Imports::missing && !miss(std::string(module).append(".").append(field))) {
            return false;
        }
        if (!keep(module_.imports, number) || !keep(module_.function_types, uint16_t(type.same_as))) {
            return false;
        }
    }
    return !error_;
}

bool Loader::miss(std::string_view name) {
    const Missing missing{uint32_t(module_.imports.size()), uint32_t(module_.names.size()),
                          uint32_t(name.size())};
    if (!module_.names.resize(missing.name + name.size())) {
        return out_of_memory();
    }
    std::copy(name.begin(), name.end(), module_.names.data() + missing.name);
    return keep(module_.missing, missing);
}

bool Loader::functions() {
    const uint32_t found = count(limits::module_items, "too many functions");
    if (!module_.function_types.reserve(module_.function_types.size() + found)) {
        return out_of_memory();
    }
    for (uint32_t i = 0; i < found && !error_; i++) {
        const uint32_t index = u32();
        if (error_ || index >= module_.types.size()) {
            return fail("no such type");
        }
        if (!keep(module_.function_types, uint16_t(module_.types[index].same_as))) {
            return false;
        }
    }
    return !error_;
}

bool Loader::read_limits(uint64_t most, Limits &into) {
    const uint8_t flags = byte();
    if (error_) {
        return false;
    }
    const char *foreign = flags & 2   ? "shared memory (threads)"
                          : flags & 4 ? "64-bit memories"
                          : flags & 8 ? "custom page sizes"
                                      : nullptr;
    if (foreign != nullptr) {
        return refuse(Error::of(ErrorKind::refused, refusals::feature, foreign));
    }
    if (flags > 1) {
        return fail("invalid limits flags");
    }
    into.minimum = u32();
    if (flags & 1) {
        into.maximum = u32();
    }
    if (error_) {
        return false;
    }
    if (into.minimum > most || (into.maximum && *into.maximum > most)) {
        return fail("a memory size exceeds 65536 pages");
    }
    if (into.maximum && *into.maximum < into.minimum) {
        return fail("the minimum is above the maximum");
    }
    return true;
}

bool Loader::tables() {
    const uint32_t found = count(limits::module_items, "too many tables");
    if (!error_ && found > limits::pod_tables) {
        return refuse(Error::of(ErrorKind::refused, refusals::tables, found, limits::pod_tables));
    }
    for (uint32_t i = 0; i < found && !error_; i++) {
        const uint8_t code = byte();
        if (!error_ && code == 0x40) {
            return refuse(Error::of(ErrorKind::refused, refusals::feature, "typed function references"));
        }
        if (!checked_type(code) || code != funcref) {
            return fail("invalid reference type");
        }
        Limits table;
        if (!read_limits(0xFFFFFFFFu, table)) {
            return false;
        }
        if (table.minimum > limits::pod_table_elements) {
            return refuse(Error::of(ErrorKind::refused, refusals::table_elements, i, table.minimum,
                                    limits::pod_table_elements));
        }
        if (!keep(module_.tables, table)) {
            return false;
        }
    }
    return !error_;
}

bool Loader::memories() {
    const uint32_t found = count(limits::module_items, "too many memories");
    if (!error_ && found > 1) {
        return refuse(Error::of(ErrorKind::refused, refusals::memory_many, found));
    }
    memories_ = found;
    module_.has_memory = found == 1;
    return !error_ && (found == 0 || read_limits(65536, module_.memory));
}

bool Loader::constant(uint8_t expected, uint64_t &value) {
    uint8_t found = none;
    uint8_t raw[8] = {};
    const uint8_t code = byte();
    switch (code) {
    case 0x41:
        found = i32;
        value = uint32_t(number(32, true));
        break;
    case 0x42:
        found = i64;
        value = number(64, true);
        break;
    case 0x43:
        found = f32;
        take(raw, 4);
        value = load_le<uint32_t>(raw);
        break;
    case 0x44:
        found = f64;
        take(raw, 8);
        value = load_le<uint64_t>(raw);
        break;
    case 0xD0: {
        const uint8_t type = byte();
        if (checked_type(type) && type != funcref) {
            return fail("invalid reference type");
        }
        found = funcref;
        value = no_function;
        break;
    }
    case 0xD2:
        found = funcref;
        value = u32();
        if (!function_index(value)) {
            return false;
        }
        escape(value);
        break;
    case 0x23:
        return fail("a constant expression reads a global, but none can be imported");
    case 0xFD:
        return refuse(Error::of(ErrorKind::refused, refusals::feature, "SIMD (v128)"));
    case 0xFB:
        return refuse(Error::of(ErrorKind::refused, refusals::feature, "garbage-collected types"));
    default:
        return fail("invalid opcode in a constant expression");
    }
    const uint8_t end = byte();
    if (error_) {
        return false;
    }
    if (end == 0x41 || end == 0x42 || end == 0x23 || (end >= 0x6A && end <= 0x6C) ||
        (end >= 0x7C && end <= 0x7E)) {
        return refuse(Error::of(ErrorKind::refused, refusals::feature, "extended constant expressions"));
    }
    if (end != 0x0B) {
        return fail("a constant expression has more than one value");
    }
    return found == expected || fail("a constant has the wrong type");
}

bool Loader::function_index(uint64_t index) {
    return !error_ && (index < module_.function_types.size() || fail("no such function"));
}

bool Loader::globals() {
    const uint32_t found = count(limits::module_items, "too many globals");
    for (uint32_t i = 0; i < found && !error_; i++) {
        Global global{value_type(), false, 0};
        const uint8_t flag = byte();
        if (!error_ && flag > 1) {
            return fail("a global has an invalid mutability flag");
        }
        global.is_mutable = flag == 1;
        if (error_ || !constant(global.type, global.initial) || !keep(module_.globals, global)) {
            return false;
        }
    }
    return !error_;
}

bool Loader::exports() {
    const uint32_t found = count(limits::module_items, "too many exports");
    const uint64_t sizes[] = {module_.function_types.size(), module_.tables.size(), memories_,
                              module_.globals.size()};
    for (uint32_t i = 0; i < found && !error_; i++) {
        Export entry{uint32_t(module_.names.size()), 0, ExportKind::func, 0};
        if (!name(module_.names)) {
            return false;
        }
        entry.name_bytes = uint32_t(module_.names.size()) - entry.name;
        const uint8_t kind = byte();
        entry.index = u32();
        if (error_) {
            return false;
        }
        if (kind == 4) {
            return refuse(Error::of(ErrorKind::refused, refusals::feature, "exceptions"));
        }
        if (kind > 4 || entry.index >= sizes[kind]) {
            return fail("an export has an invalid index");
        }
        entry.kind = ExportKind(kind);
        if (kind == 0) {
            escape(entry.index);
        }
        if (!keep(module_.exports, entry)) {
            return false;
        }
    }
    // No name twice; by sorting, as there may be very many.
    Array<uint32_t> order;
    if (!order.resize(module_.exports.size())) {
        return out_of_memory();
    }
    for (uint32_t i = 0; i < order.size(); i++) {
        order[i] = i;
    }
    const auto named = [this](uint32_t i) { return module_.name_of(module_.exports[i]); };
    heap_sort(order, [&](uint32_t a, uint32_t b) { return named(a) < named(b); });
    for (size_t i = 1; i < order.size(); i++) {
        if (named(order[i - 1]) == named(order[i])) {
            return fail("an export appears twice");
        }
    }
    return !error_;
}

bool Loader::start() {
    const uint32_t index = u32();
    if (!function_index(index)) {
        return false;
    }
    const FuncType &type = module_.type_of(index);
    if (type.params != 0 || type.results != 0) {
        return fail("the start function has parameters or results");
    }
    module_.start = index;
    return true;
}

} // namespace kube32::wasm
