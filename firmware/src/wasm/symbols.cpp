// Demangles as host/kube32/wasm/symbols.py does. Depth and steps are bounded: symbols are untrusted input.
#include "kube32/wasm/symbols.hpp"

#include "kube32/generated/abi.hpp"

#include <algorithm>
#include <utility>

namespace kube32::wasm {

namespace {

constexpr size_t hash_characters = 17;
constexpr std::pair<std::string_view, std::string_view> escapes[] = {
    {"..", "::"},   {"$LT$", "<"},  {"$GT$", ">"},  {"$RF$", "&"},       {"$C$", ","},
    {"$u20$", " "}, {"$u5b$", "["}, {"$u5d$", "]"}, {"$u7b$$u7b$", "{"}, {"$u7d$$u7d$", "}"}};

// What to do with a path or type: pass over it, remember its last name, or print it.
enum class SymbolMode : uint8_t { skip, name, print };

class SymbolParser {
  public:
    explicit SymbolParser(std::string_view text) : text_(text) {}
    std::string_view result() const { return {path_, failed_ ? 0 : size_}; }

    // Reads names with their lengths, up to the hash.
    void legacy() {
        next();
        while (at_digit()) {
            std::string_view part = take(length());
            if (part.size() == hash_characters && part[0] == 'h' && eat('E')) {
                return;
            }
            part.remove_prefix(part.starts_with("_$") ? 1 : 0);
            emit(SymbolMode::print, part);
        }
    }

    // Reads a v0 path, type or generic argument.
    void item(SymbolMode mode, uint32_t depth) {
        failed_ = failed_ || depth++ > abi::symbol_depth || ++steps_ > abi::symbol_steps;
        switch (const char tag = next()) {
        case 'C':
            return emit(mode, identifier());
        case 'N': {
            const char space = next();
            item(mode, depth);
            const std::string_view name = identifier();
            return emit(mode, space == 'C' ? "{closure}" : name);
        }
        case 'M':
        case 'X': // an impl is shown as its module and its type
            optional('s');
            item(mode, depth);
            if (mode == SymbolMode::print) {
                last_ = {};
            }
            item(mode == SymbolMode::print ? SymbolMode::name : SymbolMode::skip, depth);
            emit(mode, last_);
            if (tag == 'X') {
                item(SymbolMode::skip, depth);
            }
            return;
        case 'Y':
            item(SymbolMode::skip, depth);
            return item(mode, depth);
        case 'I':
            item(mode, depth);
            return list(depth);
        case 'B':
            if (const size_t target = number(); mode != SymbolMode::skip) {
                const size_t after = std::exchange(at_, std::min(target, text_.size()));
                item(mode, depth);
                at_ = after;
            }
            return;
        case 'R':
        case 'Q':
        case 'P':
        case 'O':
        case 'S':
            optional('L');
            return item(mode, depth);
        default:
            return unnamed(tag, depth);
        }
    }

  private:
    void unnamed(char tag, uint32_t depth) {
        switch (tag) {
        case 'A': // array
            item(SymbolMode::skip, depth);
            [[fallthrough]];
        case 'K': // constant
            if (next() != 'p') {
                number();
            }
            return;
        case 'T':
            return list(depth);
        case 'L':
            number();
            return;
        case 'F':
            optional('G');
            eat('U');
            if (eat('K') && !eat('C')) {
                identifier();
            }
            list(depth);
            return item(SymbolMode::skip, depth);
        case 'D':
            optional('G');
            while (!failed_ && !eat('E')) {
                if (eat('p')) {
                    identifier();
                }
                item(SymbolMode::skip, depth);
            }
            return optional('L');
        default:
            failed_ = failed_ || tag < 'a' || tag > 'z';
        }
    }

    void list(uint32_t depth) {
        while (!failed_ && !eat('E')) {
            item(SymbolMode::skip, depth);
        }
    }

    void emit(SymbolMode mode, std::string_view name) {
        if (mode == SymbolMode::name) {
            last_ = name;
        }
        if (mode != SymbolMode::print || name.empty()) {
            return;
        }
        append(size_ == 0 ? "" : "::");
        while (!name.empty() && size_ < sizeof path_) {
            std::pair found(name.substr(0, 1), name.substr(0, 1));
            for (const auto &escape : escapes) {
                found = name.starts_with(escape.first) ? escape : found;
            }
            name.remove_prefix(found.first.size());
            append(found.second);
        }
    }

    void append(std::string_view part) { size_ += part.copy(path_ + size_, sizeof path_ - size_); }

    std::string_view identifier() {
        optional('s');
        eat('u');
        const size_t count = length();
        eat('_');
        return take(count);
    }

    size_t length() {
        failed_ = failed_ || !at_digit();
        size_t value = 0;
        if (!eat('0')) {
            while (value < 1000 && at_digit()) {
                value = 10 * value + size_t(next() - '0');
            }
        }
        return value;
    }

    void optional(char tag) {
        if (eat(tag)) {
            number();
        }
    }

    uint32_t number() {
        constexpr std::string_view digits = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
        if (eat('_')) {
            return 0;
        }
        uint32_t value = 0;
        while (!failed_ && !eat('_')) {
            const size_t digit = digits.find(next());
            failed_ = digit == digits.npos;
            value = 62 * value + uint32_t(digit);
        }
        return value + 1;
    }

    char peek() const { return failed_ || at_ == text_.size() ? '\0' : text_[at_]; }
    bool at_digit() const { return peek() >= '0' && peek() <= '9'; }
    bool eat(char wanted) { return peek() == wanted && next() != '\0'; }
    char next() {
        const char found = peek();
        take(1);
        return found;
    }
    std::string_view take(size_t count) {
        failed_ = failed_ || count > text_.size() - at_;
        return failed_ ? std::string_view()
                       : std::string_view(text_.data() + std::exchange(at_, at_ + count), count);
    }

    const std::string_view text_;
    std::string_view last_;
    size_t at_ = 0;
    size_t size_ = 0;
    uint32_t steps_ = 0;
    bool failed_ = false;
    char path_[abi::symbol_characters] = {};
};

} // namespace

std::string demangled(std::string_view symbol) {
    SymbolParser parser(symbol.substr(std::min<size_t>(2, symbol.size())));
    if (symbol.starts_with("_ZN")) {
        parser.legacy();
    } else if (symbol.starts_with("_R")) {
        parser.item(SymbolMode::print, 0);
    }
    return std::string(parser.result().empty() ? symbol.substr(0, abi::symbol_characters) : parser.result());
}

} // namespace kube32::wasm
