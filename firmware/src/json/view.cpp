// Reads packed JSON.
#include "kube32/json/view.hpp"

#include "tokens.hpp"

namespace kube32 {

const uint8_t *tokens::after(const uint8_t *token) {
    if (const uint8_t tag = kind(token); tag >= number && tag <= escaped_string) {
        const std::string_view written = text(token).written();
        return reinterpret_cast<const uint8_t *>(written.data() + written.size());
    }
    return token + (kind(token) == reference ? 3 : is_container(token) ? container_head_bytes : 1);
}

JsonString tokens::text(const uint8_t *token) {
    if (kind(token) >= yes) {
        return {word(kind(token) - yes), false};
    }
    if (kind(token) == reference) {
        token -= token[1] | token[2] << 8;
    }
    const uint8_t *at = token;
    size_t size = 0;
    unsigned shift = 0;
    do {
        size |= size_t(*++at & 0x7F) << shift;
        shift += 7;
    } while (*at & 0x80);
    return {{reinterpret_cast<const char *>(at + 1), size}, kind(token) == escaped_string};
}

namespace {

bool has_text(const uint8_t *token) {
    return token != nullptr && *token >= tokens::reference;
}

const uint8_t *unless_end(const uint8_t *token) {
    return *token == tokens::end_object || *token == tokens::end_array ? nullptr : token;
}

const uint8_t *after_value(const uint8_t *value) {
    return tokens::is_container(value) ? value + tokens::size_field(value) : tokens::after(value);
}

} // namespace

const uint8_t *JsonView::value() const {
    return token_ != nullptr && (*token_ & tokens::name_bit) ? tokens::after(token_) : token_;
}

JsonView::operator bool() const {
    return token_ != nullptr && *value() != tokens::null;
}

bool JsonView::is_object() const {
    return token_ != nullptr && *value() == tokens::object;
}

JsonView JsonView::member(JsonView of, StringArg name) {
    if (!of.is_object()) {
        return {};
    }
    const uint8_t *token = of.value() + tokens::container_head_bytes;
    while (*token != tokens::end_object) {
        // Most names are words, which need no decoding.
        const uint8_t tag = tokens::kind(token);
        const bool is_word = tag >= tokens::yes;
        const std::string_view wanted = name;
        if (is_word ? tokens::word(tag - tokens::yes) == wanted : tokens::text(token) == wanted) {
            return JsonView(token);
        }
        token = after_value(is_word ? token + 1 : tokens::after(token));
    }
    return {};
}

std::string JsonView::text(StringArg otherwise) const {
    if (!has_text(value())) {
        return std::string(std::string_view(otherwise));
    }
    std::string found;
    tokens::text(value()).append_to(found);
    return found;
}

bool JsonView::is(StringArg text) const {
    const uint8_t *const own = value();
    return has_text(own) && tokens::text(own) == std::string_view(text);
}

int64_t JsonView::number(int64_t otherwise) const {
    return token_ != nullptr && *value() == tokens::number ? std::strtoll(text().c_str(), nullptr, 10)
                                                           : otherwise;
}

// Measured first: a string that grows would need up to three times the size.
std::string JsonView::json() const {
    class Counter final : public TextSink {
      public:
        void put(std::string_view piece) override { bytes += piece.size(); }
        size_t bytes = 0;
    } counter;
    write(counter);
    std::string found;
    found.reserve(counter.bytes);
    StringSink sink(found);
    write(sink);
    return found;
}

void JsonView::write(TextSink &sink) const {
    if (token_ == nullptr) {
        return;
    }
    JsonWriter out(sink);
    const uint8_t *const end = after_value(value());
    for (const uint8_t *token = value(); token != end; token = tokens::after(token)) {
        switch (*token) {
        case tokens::object:
            out.begin_object();
            break;
        case tokens::array:
            out.begin_array();
            break;
        case tokens::end_object:
            out.end_object();
            break;
        case tokens::end_array:
            out.end_array();
            break;
        case tokens::null:
            out.null();
            break;
        case tokens::number:
        case tokens::yes:
        case tokens::no:
            out.text(tokens::text(token).written());
            break;
        default:
            (*token & tokens::name_bit) ? out.name(tokens::text(token)) : out.string(tokens::text(token));
        }
    }
}

JsonView::Iterator &JsonView::Iterator::operator++() {
    token_ = unless_end(after_value(JsonView(token_).value()));
    return *this;
}

JsonView::Iterator JsonView::begin() const {
    return Iterator(token_ != nullptr && tokens::is_container(value()) ? unless_end(tokens::after(value()))
                                                                       : nullptr);
}

size_t JsonView::size() const {
    size_t count = 0;
    for ([[maybe_unused]] const JsonView entry : *this) {
        count++;
    }
    return count;
}

std::string JsonView::name() const {
    std::string found;
    if (token_ != nullptr && (*token_ & tokens::name_bit)) {
        tokens::text(token_).append_to(found);
    }
    return found;
}

} // namespace kube32
