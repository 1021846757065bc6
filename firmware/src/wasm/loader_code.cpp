// The sections with a module's content: element segments, function bodies, data segments.
#include "loader.hpp"

#include "kube32/generated/messages_code.hpp"

#include <algorithm>

namespace kube32::wasm {

bool Loader::elements() {
    const uint32_t found = count(limits::module_items, "too many element segments");
    uint32_t entries = 0;
    for (uint32_t i = 0; i < found && !error_; i++) {
        const uint32_t flags = u32();
        if (!error_ && flags > 7) {
            return fail("invalid element segment flags");
        }
        Segment segment{flags & 1 ? (flags & 2 ? Mode::declared : Mode::passive) : Mode::active, 0, 0,
                        uint32_t(module_.elements.size()), 0};
        if (segment.mode == Mode::active) {
            segment.table = flags & 2 ? u32() : 0;
            if (error_ || segment.table >= module_.tables.size()) {
                return fail("an element segment names a table that does not exist");
            }
            uint64_t offset = 0;
            if (!constant(i32, offset)) {
                return false;
            }
            segment.offset = uint32_t(offset);
        }
        if (flags & 3) {
            const uint8_t kind = byte();
            if (flags & 4 ? (!checked_type(kind) || kind != funcref) : kind != 0) {
                return fail("an element segment's type is not funcref");
            }
        }
        segment.size = count(limits::module_items - entries, "too many element entries");
        entries += segment.size;
        // An active segment is read only once, at a start, so plain indexes need no copy in RAM.
        segment.has_mapped_elements = segment.mode == Mode::active && (flags & 4) == 0 && !mapped_.empty();
        if (segment.has_mapped_elements) {
            segment.first = uint32_t(position_);
        }
        for (uint32_t entry = 0; entry < segment.size && !error_; entry++) {
            uint64_t function = no_function;
            if (flags & 4) {
                if (!constant(funcref, function)) {
                    return false;
                }
            } else {
                function = u32();
                if (!function_index(function)) {
                    return false;
                }
                escape(function);
            }
            if (!segment.has_mapped_elements && !keep(module_.elements, uint32_t(function))) {
                return false;
            }
        }
        if (error_ || !keep(module_.element_segments, segment)) {
            return false;
        }
    }
    return !error_;
}

bool Loader::code() {
    bodies_ = count(limits::module_items, "too many function bodies");
    const size_t defined = module_.function_types.size() - module_.imports.size();
    if (error_ || bodies_ != defined) {
        return fail("the function and code sections differ in length");
    }
    module_.code_bytes = left();
    if (!options_.translates) {
        body_ = bodies_;
        return take(nullptr, size_t(left()));
    }
    return module_.functions.resize(defined) || out_of_memory();
}

bool Loader::body() {
    const uint32_t size = u32();
    if (error_ || size > left()) {
        return fail("a function body is longer than the section");
    }
    if (size > limits::module_function_bytes) {
        return fail("a function is too large");
    }
    const uint64_t offset = position_;
    const bool copies = mapped_.empty();
    if (copies && !body_bytes_.resize(size)) {
        return out_of_memory();
    }
    if (!take(copies ? body_bytes_.data() : nullptr, size)) {
        return false;
    }
    module_.functions[body_] = reinterpret_cast<const Unit *>(module_.code_units * sizeof(Unit));
    const uint32_t index = uint32_t(module_.imports.size()) + body_;
    const Bytes content = copies ? Bytes(body_bytes_.data(), size) : mapped_.subspan(size_t(offset), size);
    if (!translator_) {
        translator_.emplace(module_, function_);
    }
    // Most code grows by less than a quarter. If that much is not free, it may still fit as it grows.
    static_cast<void>(function_.reserve((size + size / 4) / sizeof(uint16_t)));
    Error error = translator_->translate(index, content, offset, data_count_);
    if (error.kind() == ErrorKind::memory) {
        error = Error::of(ErrorKind::memory, text::code::function_memory, index, size);
    }
    return !error || refuse(std::move(error));
}

// Passes on the next piece of the translated function. Flash is slow, so a step writes at most one piece.
bool Loader::pass_on_code() {
    constexpr size_t piece_units = CodeSink::piece_bytes / sizeof(Unit);
    const Unit *piece = function_.data() + passed_units_;
    const size_t units = std::min(function_.size() - passed_units_, piece_units);
    if (options_.sink != nullptr) {
        if (Error error =
                options_.sink->take({reinterpret_cast<const uint8_t *>(piece), units * sizeof(Unit)})) {
            return refuse(std::move(error));
        }
    } else if (Array<Unit> &code = module_.own_code;
               !code.append(piece, units) &&
               !(code.reserve(code.size() + units) && code.append(piece, units))) {
        return out_of_memory();
    }
    module_.code_units += units;
    passed_units_ += units;
    if (passed_units_ < function_.size()) {
        return true;
    }
    if (++body_ == bodies_ || passed_units_ > piece_units) { // a large buffer may be in the pod pool
        translator_.reset();
        function_ = {};
        body_bytes_ = {};
    }
    function_.clear();
    passed_units_ = 0;
    return true;
}

bool Loader::data() {
    const uint32_t found = count(limits::module_items, "too many data segments");
    const bool copies = mapped_.empty();
    if (copies && !module_.data.reserve(size_t(left()))) {
        return out_of_memory();
    }
    for (uint32_t i = 0; i < found && !error_; i++) {
        const uint32_t flags = u32();
        if (!error_ && flags > 2) {
            return fail("invalid data segment flags");
        }
        Segment segment{flags == 1 ? Mode::passive : Mode::active, 0, 0, 0, 0};
        if (flags != 1) {
            if (flags == 2 && u32() != 0) {
                return error_ ? false
                              : refuse(Error::of(ErrorKind::refused, refusals::feature, "several memories"));
            }
            if (!error_ && memories_ == 0) {
                return fail("a data segment names memory 0, which does not exist");
            }
            uint64_t offset = 0;
            if (!constant(i32, offset)) {
                return false;
            }
            segment.offset = uint32_t(offset);
        }
        segment.size = u32();
        if (error_ || segment.size > left()) {
            return fail("a data segment is longer than the section");
        }
        segment.first = copies ? uint32_t(module_.data.size()) : uint32_t(position_);
        if (copies && !module_.data.resize(module_.data.size() + segment.size)) {
            return out_of_memory();
        }
        if (!take(copies ? module_.data.data() + segment.first : nullptr, segment.size) ||
            !keep(module_.data_segments, segment)) {
            return false;
        }
    }
    module_.data.shrink();
    return !error_;
}

// The custom section follows the data section, and holds the index of the constant segment.
bool Loader::mark_constants() {
    Array<Segment> &segments = module_.data_segments;
    const uint32_t index = u32();
    if (error_ || index >= segments.size()) {
        return fail("the constant segment does not exist");
    }
    for (const Segment &other : segments) {
        if (other.mode == Mode::constant) {
            return fail("a module can have only one constant segment");
        }
    }
    Segment &segment = segments[index];
    const bool is_in_last_page =
        segment.offset >= limits::module_constants_address && segment.size <= UINT32_MAX - segment.offset;
    if (segment.mode != Mode::active || !is_in_last_page) {
        return fail("the constant segment is not in the last page");
    }
    segment.mode = Mode::constant;
    return true;
}

} // namespace kube32::wasm
