// How JSON is written.
#include "kube32/json/writer.hpp"

#include "kube32/formats/times.hpp"

#include <algorithm>
#include <charconv>
#include <cstring>

namespace kube32 {

void PlaceSink::put(std::string_view piece) {
    if (piece.size() > bytes_ - size_) {
        fits_ = false;
        return;
    }
    std::memcpy(place_ + size_, piece.data(), piece.size());
    size_ += piece.size();
}

void JsonWriter::quoted(const JsonString &text) {
    static constexpr char digits[] = "0123456789abcdef";
    static constexpr std::string_view escaped = "\"\\\b\f\n\r\t";
    static constexpr std::string_view letters = "\"\\bfnrt";
    const auto is_plain = [](char c) { return uint8_t(c) >= 0x20 && c != '"' && c != '\\'; };
    put("\"");
    if (!text.is_escaped() && std::ranges::all_of(text.written(), is_plain)) {
        put(text.written());
        put("\"");
        return;
    }
    JsonPieces pieces(text);
    for (std::string_view piece = pieces.next(); !piece.empty(); piece = pieces.next()) {
        while (!piece.empty()) {
            const auto plain = size_t(std::find_if_not(piece.begin(), piece.end(), is_plain) - piece.begin());
            if (plain > 0) {
                put(piece.substr(0, plain));
                piece.remove_prefix(plain);
                continue;
            }
            const char c = piece[0];
            const size_t at = escaped.find(c);
            const char short_form[] = {'\\', at == std::string_view::npos ? 'u' : letters[at]};
            const char long_form[] = {'\\', 'u', '0', '0', digits[uint8_t(c) >> 4], digits[uint8_t(c) & 15]};
            put(at == std::string_view::npos ? std::string_view(long_form, sizeof long_form)
                                             : std::string_view(short_form, sizeof short_form));
            piece.remove_prefix(1);
        }
    }
    put("\"");
}

void JsonWriter::name(const JsonString &name) {
    separate();
    quoted(name);
    put(":");
}

void JsonWriter::name(StringArg text) {
    name(JsonString(text, false));
}

void JsonWriter::string(StringArg text) {
    string(JsonString(text, false));
}

void JsonWriter::string(const JsonString &text) {
    separate();
    quoted(text);
    needs_comma_ = true;
}

void JsonWriter::text(std::string_view json) {
    separate();
    put(json);
    needs_comma_ = true;
}

void JsonWriter::number(uint64_t value) {
    char digits[20];
    const auto end = std::to_chars(digits, digits + sizeof digits, value);
    text({digits, size_t(end.ptr - digits)});
}

void JsonWriter::number(int64_t value) {
    char digits[20];
    const auto end = std::to_chars(digits, digits + sizeof digits, value);
    text({digits, size_t(end.ptr - digits)});
}

void JsonWriter::time(int64_t unix_s) {
    string(Timestamp::of_seconds(unix_s).text());
}

void JsonWriter::micro_time(int64_t unix_us) {
    string(Timestamp::of_micros(unix_us).text());
}

} // namespace kube32
