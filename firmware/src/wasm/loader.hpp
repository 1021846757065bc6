// Reads one module: the parts of the loader, which share its place in the stream and its first error.
#pragma once

#include "ops.hpp"
#include "translator.hpp"

#include "kube32/formats/sha256.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/wasm/module.hpp"

namespace kube32::wasm {

namespace refusals = text::module_refusals;

class Loader {
  public:
    Loader(ByteSource &source, const LoadOptions &options, Module &module)
        : source_(source), options_(options), module_(module),
          most_bytes_(options.module_bytes != 0 ? options.module_bytes : limits::module_bytes),
          mapped_(source.mapped()) {}

    // See ModuleReader::step. False also after a fault.
    bool step();
    Error take_error() { return std::move(error_); }

  private:
    // --- reading; after a fault everything gives 0
    bool refill();
    uint8_t byte();
    uint64_t number(unsigned bits, bool has_sign);
    uint32_t u32() { return uint32_t(number(32, false)); }
    bool take(uint8_t *into, size_t count); // nullptr: passes them over
    uint32_t count(uint64_t limit, const char *what);
    bool name(Array<char> &into);
    uint64_t left() const { return section_end_ - position_; }
    bool fail(std::string_view what);
    bool refuse(Error error);
    bool out_of_memory();
    template <class T, class Allocator> bool keep(Array<T, Allocator> &array, const T &value) {
        return array.push(value) || out_of_memory();
    }

    // --- parts
    uint8_t value_type();
    bool checked_type(uint8_t code);
    bool type_codes(uint16_t &count, uint16_t &slots);
    bool read_limits(uint64_t most, Limits &into);
    bool constant(uint8_t expected, uint64_t &value);
    bool function_index(uint64_t index);
    bool preamble();
    bool next_section();
    bool end_section();
    bool section(uint8_t number);
    bool types();
    uint32_t first_equal(const FuncType &type, uint32_t index, Array<uint32_t> &buckets) const;
    bool imports();
    bool miss(std::string_view name);
    bool functions();
    bool tables();
    bool memories();
    bool globals();
    bool exports();
    bool start();
    bool elements();
    bool code();
    bool body();
    bool pass_on_code();
    bool data();
    bool mark_constants();
    bool finish();
    bool pod_rules();
    void escape(uint64_t function) {
        if (function < 8 * module_.escaping.size()) {
            module_.escaping[function / 8] |= uint8_t(1u << function % 8);
        }
    }

    ByteSource &source_;
    const LoadOptions &options_;
    Module &module_;
    uint64_t most_bytes_;
    Bytes mapped_; // the whole module, if it stays where it is
    Sha256 hash_;
    uint8_t window_[256];
    size_t window_at_ = 0;
    size_t window_size_ = 0;
    bool ended_ = false;
    uint64_t position_ = 0;
    uint64_t section_end_ = UINT64_MAX;
    const char *section_ = "header";
    Error error_;
    bool begun_ = false;
    int last_rank_ = -1; // of the sections that came
    uint32_t sections_ = 0;
    uint32_t bodies_ = 0;
    uint32_t body_ = 0;   // the next one
    CodeBuffer function_; // the translated code of the function `body_`, until it has been passed on
    size_t passed_units_ = 0;
    std::optional<FunctionTranslator> translator_;
    Array<uint8_t> body_bytes_;
    uint32_t memories_ = 0;
    std::optional<uint32_t> data_count_;
};

} // namespace kube32::wasm
