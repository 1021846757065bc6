// Reads a module section by section from a stream, checks everything, has the functions translated. Only one
// function's body is in memory at a time.
#include "loader.hpp"
#include "leb128.hpp"

#include "kube32/formats/utf8.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/wasm/pod_abi.hpp"

#include <algorithm>

namespace kube32::wasm {

size_t MemorySource::read(MutableBytes into) {
    const size_t count = std::min(into.size(), rest_.size());
    std::memcpy(into.data(), rest_.data(), count);
    rest_ = rest_.subspan(count);
    return count;
}

namespace {

constexpr uint8_t rank_of[] = {0, 1, 2, 3,  4,  5, 6,
                               7, 8, 9, 11, 12, 10}; // by section number; the data count comes early
constexpr char no_module_memory[] = "no memory left for the module";
const char *const section_names[] = {"custom", "type",  "import",  "function", "table", "memory",    "global",
                                     "export", "start", "element", "code",     "data",  "data count"};

} // namespace

bool Loader::step() {
    if (!begun_) {
        begun_ = true;
        return preamble();
    }
    if (body_ < bodies_) {
        return (!function_.empty() || body()) && pass_on_code() && (body_ < bodies_ || end_section());
    }
    if (!refill()) {
        if (!error_) {
            finish();
        }
        return false;
    }
    return next_section();
}

bool Loader::preamble() {
    module_ = Module();
    module_.mapped = mapped_;
    uint8_t found[8] = {};
    size_t got = 0;
    while (got < sizeof found && !error_ && refill()) {
        found[got++] = byte();
    }
    static constexpr uint8_t expected[] = {0, 'a', 's', 'm', 1, 0, 0, 0};
    if (got == sizeof found && std::memcmp(found, expected, sizeof expected) == 0) {
        return true;
    }
    const bool component = got == 8 && std::memcmp(found, expected, 4) == 0 && found[6] == 1 && found[7] == 0;
    error_ = component ? Error::of(ErrorKind::refused, refusals::component)
                       : Error::of(ErrorKind::refused, refusals::magic);
    return false;
}

bool Loader::next_section() {
    const uint64_t offset = position_;
    const uint8_t number = byte();
    section_ = number < std::size(section_names) ? section_names[number] : "custom";
    if (number == 13) {
        return refuse(Error::of(ErrorKind::refused, refusals::feature, "exceptions"));
    }
    if (number > 12) {
        return refuse(Error::of(ErrorKind::refused, refusals::malformed, unsigned(number), offset,
                                "unknown section ID"));
    }
    const uint32_t size = u32();
    if (error_) {
        return false;
    }
    if (size > most_bytes_ - std::min(most_bytes_, position_)) {
        return refuse(Error::of(ErrorKind::refused, refusals::truncated, section_, offset));
    }
    if (sections_++ >= limits::module_items) {
        return fail("too many sections");
    }
    section_end_ = position_ + size;
    if (number != 0) {
        if (rank_of[number] <= last_rank_) {
            return refuse(Error::of(ErrorKind::refused, refusals::malformed, section_, offset,
                                    "appears twice or out of order"));
        }
        last_rank_ = rank_of[number];
    }
    return section(number) && (body_ < bodies_ || end_section());
}

bool Loader::end_section() {
    if (position_ != section_end_) {
        return fail("bytes follow the last entry");
    }
    section_end_ = UINT64_MAX;
    return true;
}

bool Loader::refill() {
    if (window_at_ < window_size_) {
        return true;
    }
    if (ended_) {
        return false;
    }
    window_at_ = 0;
    window_size_ = source_.read(MutableBytes(window_, sizeof window_));
    ended_ = window_size_ == 0;
    hash_.update(Bytes(window_, window_size_));
    module_.wasm_bytes += window_size_;
    if (module_.wasm_bytes > most_bytes_) {
        refuse(Error::of(ErrorKind::refused, refusals::too_large, module_.wasm_bytes, most_bytes_));
        ended_ = true;
        return false;
    }
    return !ended_;
}

uint8_t Loader::byte() {
    if (position_ >= section_end_) {
        fail("unexpected end of section");
        return 0;
    }
    if (error_ || !refill()) {
        refuse(Error::of(ErrorKind::refused, refusals::truncated, section_, position_));
        return 0;
    }
    position_++;
    return window_[window_at_++];
}

uint64_t Loader::number(unsigned bits, bool has_sign) {
    Leb128 number(bits, has_sign);
    for (;;) {
        const uint8_t group = byte();
        if (error_) {
            return 0;
        }
        switch (number.take(group)) {
        case Leb128::State::more:
            break;
        case Leb128::State::done:
            return number.value();
        case Leb128::State::too_large:
            fail(bits == 32 ? "a number is larger than 32 bits" : "a number is larger than 64 bits");
            return 0;
        }
    }
}

bool Loader::take(uint8_t *into, size_t size) {
    if (size > left()) {
        return fail("a declared length exceeds the section");
    }
    while (size != 0) {
        if (!refill()) {
            return refuse(Error::of(ErrorKind::refused, refusals::truncated, section_, position_));
        }
        const size_t piece = std::min(size, window_size_ - window_at_);
        if (into != nullptr) {
            std::memcpy(into, window_ + window_at_, piece);
            into += piece;
        }
        window_at_ += piece;
        position_ += piece;
        size -= piece;
    }
    return true;
}

uint32_t Loader::count(uint64_t limit, const char *what) {
    const uint32_t found = u32();
    if (!error_ && (found > left() || found > limit)) {
        fail(what);
        return 0;
    }
    return found;
}

bool Loader::name(Array<char> &into) {
    const uint32_t size = u32();
    if (!error_ && size > limits::module_name_bytes) {
        return fail("a name is too long");
    }
    if (error_ || size > left()) {
        return fail("a name is truncated");
    }
    const size_t first = into.size();
    if (!into.resize(first + size)) {
        return out_of_memory();
    }
    if (!take(reinterpret_cast<uint8_t *>(into.data()) + first, size)) {
        return false;
    }
    return is_utf8(std::string_view(into.data() + first, size)) || fail("a name is not UTF-8");
}

bool Loader::fail(std::string_view what) {
    return refuse(Error::of(ErrorKind::refused, refusals::malformed, section_, position_, what));
}

bool Loader::refuse(Error error) {
    if (!error_) {
        error_ = std::move(error);
    }
    return false;
}

bool Loader::out_of_memory() {
    return refuse(Error(ErrorKind::memory, no_module_memory));
}

bool Loader::section(uint8_t number) {
    // All functions are known once something other than types, imports and functions comes.
    if (number > 3 && !module_.escaping.resize(module_.function_types.size() / 8 + 1)) {
        return out_of_memory();
    }
    switch (number) {
    case 0: {
        Array<char> title;
        if (!name(title)) {
            return false;
        }
        const bool marks_constants = std::string_view(title.data(), title.size()) == names::constants_section;
        return marks_constants ? mark_constants() : take(nullptr, size_t(left()));
    }
    case 1:
        return types();
    case 2:
        return imports();
    case 3:
        return functions();
    case 4:
        return tables();
    case 5:
        return memories();
    case 6:
        return globals();
    case 7:
        return exports();
    case 8:
        return start();
    case 9:
        return elements();
    case 10:
        return code();
    case 11:
        return data();
    default:
        data_count_ = u32();
        return !error_;
    }
}

bool Loader::finish() {
    section_ = "code";
    if (module_.function_types.size() - module_.imports.size() != bodies_) {
        return fail("the function and code sections differ in length");
    }
    section_ = "data";
    if (data_count_ && *data_count_ != module_.data_segments.size()) {
        return fail("the data count section does not match the data section");
    }
    if (!module_.escaping.resize(module_.function_types.size() / 8 + 1)) {
        return out_of_memory();
    }
    for (uint32_t i = 0; i < module_.imports.size(); i++) {
        escape(i);
    }
    const std::optional<Digest> digest = hash_.finish();
    if (!digest) {
        return refuse(Error(ErrorKind::io, hash_failed));
    }
    module_.digest = *digest;
    const auto shrink = [](auto &...arrays) { (arrays.shrink(), ...); };
    shrink(module_.types, module_.type_codes, module_.imports, module_.missing, module_.function_types,
           module_.globals, module_.tables, module_.names, module_.exports, module_.element_segments,
           module_.elements, module_.data_segments, module_.own_code);
    if (options_.sink == nullptr) {
        module_.place_code(module_.own_code.data());
    }
    return !options_.pod_rules || pod_rules();
}

bool Loader::pod_rules() {
    if (memories_ == 0) {
        return refuse(Error::of(ErrorKind::refused, refusals::memory_none));
    }
    Error error = check_exports(module_);
    return !error || refuse(std::move(error));
}

Error Module::load(ByteSource &source, const LoadOptions &options, Module &into) {
    Loader loader(source, options, into);
    while (loader.step()) {
    }
    return loader.take_error();
}

ModuleReader::ModuleReader(ByteSource &source, const LoadOptions &options, Module &into)
    : loader_(new (std::nothrow) Loader(source, options, into)) {}

ModuleReader::~ModuleReader() = default;

bool ModuleReader::step() {
    return loader_ != nullptr && loader_->step();
}

Error ModuleReader::take_error() {
    return loader_ != nullptr ? loader_->take_error() : Error(ErrorKind::memory, no_module_memory);
}

} // namespace kube32::wasm
