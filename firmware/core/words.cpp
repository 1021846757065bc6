// Words of a session's commands and answers.
#include "words.hpp"

#include <charconv>

namespace kube32::core {

using namespace wasm;

namespace {

constexpr std::string_view plain = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_./-";
constexpr char digits[] = "0123456789abcdef";
constexpr char capitals[] = "0123456789ABCDEF"; // as URLs have them

int digit(char c) {
    return c >= '0' && c <= '9'   ? c - '0'
           : c >= 'a' && c <= 'f' ? c - 'a' + 10
           : c >= 'A' && c <= 'F' ? c - 'A' + 10
                                  : -1;
}

struct TypeName {
    uint8_t type;
    std::string_view name;
    unsigned nibbles;
};
constexpr TypeName type_names[] = {{i32, "i32", 8},
                                   {i64, "i64", 16},
                                   {wasm::f32, "f32", 8},
                                   {wasm::f64, "f64", 16},
                                   {funcref, "funcref", 0}};

} // namespace

std::string shown(const Value &value) {
    std::string text(" ");
    for (const TypeName &entry : type_names) {
        if (entry.type != value.type) {
            continue;
        }
        text += entry.name;
        text += ":";
        if (value.type == funcref) {
            if (uint32_t(value.bits) == no_function) {
                text += "null";
            } else {
                Field(uint32_t(value.bits)).append_to(text);
            }
        }
        for (unsigned i = entry.nibbles; i > 0; i--) {
            text.push_back(digits[value.bits >> 4 * (i - 1) & 15]);
        }
    }
    return text;
}

bool parse(std::string_view word, Value &value) {
    for (const TypeName &entry : type_names) {
        if (word.substr(0, entry.name.size()) != entry.name || word.size() <= entry.name.size() ||
            word[entry.name.size()] != ':') {
            continue;
        }
        word = word.substr(entry.name.size() + 1);
        value = {entry.type, 0};
        if (entry.type == funcref && word == "null") {
            value.bits = no_function;
            return true;
        }
        const int base = entry.type == funcref ? 10 : 16;
        const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), value.bits, base);
        return error == std::errc() && end == word.data() + word.size();
    }
    return false;
}

std::string_view take(std::string_view &list, char separator) {
    const size_t end = list.find(separator);
    const std::string_view piece = list.substr(0, end);
    list = end == std::string_view::npos ? std::string_view() : list.substr(end + 1);
    return piece;
}

uint64_t decimal(std::string_view word) {
    uint64_t number = 0;
    std::from_chars(word.data(), word.data() + word.size(), number);
    return number;
}

std::string spaced(uint64_t number) {
    std::string text(" ");
    Field(number).append_to(text);
    return text;
}

std::string percent(std::string_view text) {
    if (text.empty()) {
        return "%";
    }
    std::string out;
    for (const char c : text) {
        if (plain.find(c) != std::string_view::npos) {
            out.push_back(c);
        } else {
            out.push_back('%');
            out.push_back(capitals[uint8_t(c) >> 4]);
            out.push_back(capitals[uint8_t(c) & 15]);
        }
    }
    return out;
}

std::string unpercent(std::string_view word) {
    std::string out;
    for (size_t i = 0; i < word.size() && word != "%"; i++) {
        if (word[i] == '%' && i + 2 < word.size() && digit(word[i + 1]) >= 0 && digit(word[i + 2]) >= 0) {
            out.push_back(char(digit(word[i + 1]) << 4 | digit(word[i + 2])));
            i += 2;
        } else {
            out.push_back(word[i]);
        }
    }
    return out;
}

} // namespace kube32::core
