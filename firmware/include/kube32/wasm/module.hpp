// A module that was read, validated and translated. It is the same for every pod that runs it, and is not
// changed by them.
#pragma once

#include "kube32/base/array.hpp"
#include "kube32/base/bytes.hpp"
#include "kube32/base/error.hpp"
#include "kube32/wasm/types.hpp"

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

namespace kube32::wasm {

#ifdef KUBE32_WIDE_UNITS
using Unit = uint32_t; // an experiment of bench/interpreter.py
using SignedUnit = int32_t;
#else
using Unit = uint16_t; // the translated code is a string of these
using SignedUnit = int16_t;
#endif

inline constexpr uint32_t no_function = 0xFFFFFFFFu; // a null funcref
inline constexpr uint32_t page_bytes = 65536;

// Parameters, then results, lie in Module::type_codes from `first`. `same_as` is the first type of equal
// structure.
struct FuncType {
    uint32_t first;
    uint16_t params;
    uint16_t results;
    uint16_t param_slots;
    uint16_t result_slots;
    uint32_t same_as;
};

struct Limits {
    uint32_t minimum = 0;
    std::optional<uint32_t> maximum;
};

struct Global {
    uint8_t type;
    bool is_mutable;
    uint64_t initial;
};

enum class ExportKind : uint8_t { func, table, memory, global };

struct Export {
    uint32_t name; // where it begins in Module::names
    uint32_t name_bytes;
    ExportKind kind;
    uint32_t index;
};

// An imported function that the node does not have; its name lies in Module::names.
struct Missing {
    uint32_t import;
    uint32_t name;
    uint32_t name_bytes;
};

// A constant segment is read where the module is stored (docs/internals/interpreter.md, "Constant segment").
enum class Mode : uint8_t { active, passive, declared, constant };

// Module::content has the bytes of a data segment, and Module::copy_elements the entries of an element
// segment.
struct Segment {
    Mode mode;
    uint32_t table;
    uint32_t offset;
    uint32_t first;
    uint32_t size;
    bool has_mapped_elements = false; // `first` is their offset in Module::mapped, not in Module::elements
};

// Who knows functions that modules import.
class Imports {
  public:
    virtual ~Imports() = default;
    // In place of a function that the node does not have: the module loads, and a call to it is a trap.
    static constexpr uint16_t missing = 0xFFFF;
    // A number for the function, given to Host::call; Error when the module must not import it.
    virtual Error find(std::string_view module, std::string_view name, Bytes params, Bytes results,
                       uint16_t &number) const = 0;
};

// Where a module's bytes come from, in order. They need not be in memory together.
class ByteSource {
  public:
    virtual ~ByteSource() = default;
    // Fills the front of `into`; the number of bytes, 0 at the end.
    virtual size_t read(MutableBytes into) = 0;
    // All that `read` gives, where it lies for as long as the module is used: a module in mapped flash keeps
    // its data there. Empty for bytes that pass by.
    virtual Bytes mapped() const { return {}; }
};

class MemorySource final : public ByteSource {
  public:
    explicit MemorySource(Bytes content, bool stays = false)
        : rest_(content), mapped_(stays ? content : Bytes()) {}
    size_t read(MutableBytes into) override;
    Bytes mapped() const override { return mapped_; }

  private:
    Bytes rest_;
    Bytes mapped_;
};

// Takes a module's translated code in order, in pieces of at most `piece_bytes`.
class CodeSink {
  public:
    static constexpr size_t piece_bytes = 4096;
    virtual Error take(Bytes piece) = 0;

  protected:
    ~CodeSink() = default;
};

struct LoadOptions {
    bool pod_rules = true; // memory, exports and imports as the pod ABI wants them
    const Imports *imports = nullptr;
    uint64_t module_bytes = 0; // 0: the contract's
    bool translates = true;    // false skips the function bodies: the module can be inspected, but not run
    CodeSink *sink = nullptr;  // takes the code instead of Module::own_code; Module::place_code must follow
};

class Module {
  public:
    // Reads a module; Error of kind refused with the contract's text.
    static Error load(ByteSource &source, const LoadOptions &options, Module &into);

    const Export *find(std::string_view name) const;
    std::string_view name_of(const Export &entry) const {
        return {names.data() + entry.name, entry.name_bytes};
    }
    // The name of an import that the node does not have.
    std::string_view missing_name(uint32_t import) const;
    const FuncType &type_of(uint32_t function) const { return types[function_types[function]]; }
    Bytes params(const FuncType &type) const { return {type_codes.data() + type.first, type.params}; }
    Bytes results(const FuncType &type) const {
        return {type_codes.data() + type.first + type.params, type.results};
    }
    Bytes content(const Segment &segment) const {
        return (mapped.empty() ? Bytes(data.data(), data.size()) : mapped)
            .subspan(segment.first, segment.size);
    }
    // Fills `into` with the segment's entries from `from` on, which must exist.
    void copy_elements(const Segment &segment, uint32_t from, std::span<uint32_t> into) const;
    // Whether a reference to the function can exist: imports, exports, element segments, ref.func of globals.
    bool can_escape(uint32_t function) const {
        return function < function_types.size() && (escaping[function / 8] >> function % 8 & 1);
    }

    // Says where the `code_units` of translated code are. Call it once; they must stay there.
    void place_code(const Unit *start);

    std::array<uint8_t, 32> digest{};
    uint64_t wasm_bytes = 0;
    uint64_t code_bytes = 0; // of the code section, as WebAssembly
    Array<FuncType, TableAllocator> types;
    Array<uint8_t> type_codes;
    Array<uint16_t> imports;                        // the numbers that Imports gave
    Array<Missing> missing;                         // those that it has no function for
    Array<uint16_t, TableAllocator> function_types; // imports first; each the same_as of its type
    // Where each function that the module defines begins. Before place_code they are byte offsets.
    Array<const Unit *, TableAllocator> functions;
    size_t code_units = 0;
    Array<Unit> own_code; // unless a CodeSink took it
    Array<Global> globals;
    Array<Limits> tables;
    bool has_memory = false;
    Limits memory;
    Array<char> names;
    Array<Export> exports;
    Array<Segment> element_segments;
    Array<uint32_t, TableAllocator> elements;
    Array<Segment> data_segments;
    Array<uint8_t> data; // of the data segments, unless they lie in `mapped`
    Bytes mapped;        // the module as it came, if it stays there
    Array<uint8_t> escaping;
    std::optional<uint32_t> start;
};

class Loader;
// Reads a module as Module::load does, in steps: others may work between them. What it is given stays until
// it has gone.
class ModuleReader {
  public:
    ModuleReader(ByteSource &source, const LoadOptions &options, Module &into);
    ~ModuleReader();
    // Reads a section, translates a function or passes on a piece of its code. False when nothing is left.
    bool step();
    // Why the module is refused.
    Error take_error();

  private:
    std::unique_ptr<Loader> loader_;
};

// "(i32, i64) -> (f32)"
std::string type_text(Bytes params, Bytes results);

} // namespace kube32::wasm
