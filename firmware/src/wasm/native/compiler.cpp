// Puts a module's file together, in the order that conventions.hpp describes.
#include "generator.hpp"

#include "kube32/wasm/native.hpp"

#include <algorithm>

namespace kube32::wasm::native {

class Compiler::Work {
  public:
    explicit Work(const Module &module)
        : module_(module), imports_(uint32_t(module.imports.size())),
          defined_(uint32_t(module.functions.size())), generator_(module, links_) {}

    bool prepare(); // once; false without memory
    Status measure();
    Status adopt(Bytes file);
    Status write(CodeSink &sink);
    Layout layout() const;
    std::optional<uint32_t> unsupported_function() const { return unsupported_function_; }

  private:
    enum class Part : uint8_t { entries, functions, routines, thunks, end };
    uint32_t entries_bytes() const { return uint32_t(entries_.size() * sizeof(Entry)); }
    Status lay_out();
    void link(uint32_t routines_address);
    Status next_part();
    Status emit_function();
    Status emit_routines();
    Status emit_thunks();
    bool clear_buffer(size_t bytes);

    const Module &module_;
    const uint32_t imports_;
    const uint32_t defined_;
    Array<Entry> entries_;
    Links links_;
    Generator generator_;
    uint32_t function_ = 0; // the next one, among those that the module defines
    uint32_t address_ = 0;  // of what comes next
    Part part_ = Part::entries;
    Array<uint8_t> buffer_;
    size_t passed_ = 0; // of the buffer's bytes
    std::optional<uint32_t> unsupported_function_;
};

bool Compiler::Work::prepare() {
    if (!entries_.empty()) {
        return true;
    }
    if (!generator_.prepare() || !entries_.resize(imports_ + defined_ + 1)) {
        return false;
    }
    for (uint32_t function = 0; function < imports_ + defined_; function++) {
        entries_[function].type = module_.function_types[function];
    }
    links_.entries = entries_;
    address_ = entries_bytes();
    return true;
}

Compiler::Status Compiler::Work::lay_out() {
    const Generator::Outcome outcome = generator_.lay_out(function_);
    if (outcome == Generator::Outcome::no_memory) {
        return Status::no_memory;
    }
    if (outcome != Generator::Outcome::done) {
        unsupported_function_ = imports_ + function_;
        return Status::unsupported;
    }
    return address_ + generator_.bytes() <= most_file_bytes ? Status::working : Status::unsupported;
}

// Places what follows the functions, and prepares for writing.
void Compiler::Work::link(uint32_t routines_address) {
    const auto first_stub = uint32_t(routines_address + Routines::code().size());
    links_.routines = Routines::at(routines_address);
    entries_.back().offset = routines_address;
    for (uint32_t import = 0; import < imports_; import++) {
        entries_[import].offset = first_stub + import * import_stub_bytes;
    }
    links_.first_thunk = first_stub + imports_ * import_stub_bytes;
    function_ = 0;
    address_ = 0;
}

Compiler::Status Compiler::Work::measure() {
    if (function_ == defined_) {
        link(address_);
        return layout().bytes <= most_file_bytes ? Status::done : Status::unsupported;
    }
    const Status status = lay_out();
    entries_[imports_ + function_++].offset = address_ + generator_.prefix_bytes();
    address_ += generator_.bytes();
    return status;
}

Compiler::Status Compiler::Work::adopt(Bytes file) {
    if (file.size() < entries_bytes() || file.size() > most_file_bytes) {
        return Status::refused;
    }
    for (size_t index = 0; index < entries_.size(); index++) {
        entries_[index].offset = load_le<uint32_t>(file.data() + index * sizeof(Entry));
        if (entries_[index].offset >= file.size() || entries_[index].offset % 4 != 0) {
            return Status::refused;
        }
    }
    link(entries_.back().offset);
    return Status::done;
}

Layout Compiler::Work::layout() const {
    const Routines &routines = links_.routines;
    const auto bytes = uint32_t(links_.first_thunk + links_.all_thunk_bytes + prefetch_bytes);
    return {bytes, links_.memory_bytes, routines.start, routines.enter, routines.entered};
}

// --- writing

Compiler::Status Compiler::Work::write(CodeSink &sink) {
    if (passed_ == buffer_.size()) {
        if (const Status status = next_part(); status != Status::working) {
            return status;
        }
        address_ += uint32_t(buffer_.size());
    }
    const Bytes piece(buffer_.data() + passed_, std::min(buffer_.size() - passed_, CodeSink::piece_bytes));
    passed_ += piece.size();
    return !piece.empty() && sink.take(piece) ? Status::refused : Status::working;
}

bool Compiler::Work::clear_buffer(size_t bytes) {
    passed_ = 0;
    buffer_.clear();
    return buffer_.resize(bytes);
}

// Fills the buffer.
Compiler::Status Compiler::Work::next_part() {
    if (part_ == Part::entries) {
        part_ = Part::functions;
        if (!clear_buffer(entries_bytes())) {
            return Status::no_memory;
        }
        std::memcpy(buffer_.data(), entries_.data(), entries_bytes());
        return Status::working;
    }
    if (part_ == Part::functions && function_ < defined_) {
        return emit_function();
    }
    part_ = Part(unsigned(part_) + (part_ == Part::end ? 0 : 1));
    return part_ == Part::routines ? emit_routines() : part_ == Part::thunks ? emit_thunks() : Status::done;
}

Compiler::Status Compiler::Work::emit_function() {
    if (const Status status = lay_out(); status != Status::working) {
        return status;
    }
    if (entries_[imports_ + function_++].offset != address_ + generator_.prefix_bytes()) {
        return Status::refused;
    }
    if (!clear_buffer(generator_.bytes())) {
        return Status::no_memory;
    }
    return generator_.write(address_, {buffer_.data(), buffer_.size()}) ? Status::working
                                                                        : Status::unsupported;
}

// With the stubs of the imports.
Compiler::Status Compiler::Work::emit_routines() {
    if (entries_.back().offset != address_) {
        return Status::refused;
    }
    if (!clear_buffer(links_.first_thunk - address_)) {
        return Status::no_memory;
    }
    const MutableBytes all(buffer_.data(), buffer_.size());
    std::memcpy(all.data(), Routines::code().data(), Routines::code().size());
    Assembler out;
    for (uint32_t import = 0; import < imports_; import++) {
        const uint32_t stub = entries_[import].offset;
        out.begin(stub, all.subspan(stub - address_, import_stub_bytes));
        out.move_constant(ACC, int32_t(import));
        out.jump(links_.routines.host);
    }
    return out.has_failed() ? Status::unsupported : Status::working;
}

// With the padding.
Compiler::Status Compiler::Work::emit_thunks() {
    if (!clear_buffer(links_.all_thunk_bytes + prefetch_bytes)) {
        return Status::no_memory;
    }
    Assembler out;
    for (const Links::Thunk &thunk : links_.thunks) {
        const uint32_t at = thunk.word * sizeof(uint32_t);
        const uint32_t bytes = links_.bytes_of_thunk(thunk.key);
        out.begin(address_ + at, {buffer_.data() + at, bytes});
        links_.routines.emit_thunk(out, thunk.key % AccessKind::count, thunk.key / AccessKind::count,
                                   bytes == constant_thunk_bytes);
    }
    return out.has_failed() ? Status::unsupported : Status::working;
}

// --- the interface

Compiler::Compiler(const Module &module) : work_(new (std::nothrow) Work(module)) {}

Compiler::~Compiler() = default;

Compiler::Status Compiler::measure() {
    return work_ != nullptr && work_->prepare() ? work_->measure() : Status::no_memory;
}

Compiler::Status Compiler::adopt(Bytes file) {
    return work_ != nullptr && work_->prepare() ? work_->adopt(file) : Status::no_memory;
}

Compiler::Status Compiler::write(CodeSink &sink) {
    return work_->write(sink);
}

Layout Compiler::layout() const {
    return work_->layout();
}

std::optional<uint32_t> Compiler::unsupported_function() const {
    return work_ != nullptr ? work_->unsupported_function() : std::nullopt;
}

} // namespace kube32::wasm::native
