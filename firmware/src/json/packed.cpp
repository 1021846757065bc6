// Packs JSON text into tokens.
#include "kube32/json/packed.hpp"

#include "tokens.hpp"

namespace kube32 {

namespace {

constexpr size_t most_packed_bytes = 0xFFFFFF;
// Strings are shared only within this many bytes. Pods are smaller.
constexpr size_t most_searched_bytes = 4096;
constexpr size_t least_repeated_bytes = 4;

// The words, and the strings that are already packed, are found in hash tables with linear probing.
constexpr size_t slots = 256;
constexpr size_t most_shared_strings = slots - slots / 16;

constexpr uint8_t slot_of(std::string_view text) {
    uint32_t hash = 0;
    for (const char c : text) {
        hash = hash * 31 + uint8_t(c);
    }
    return uint8_t(hash ^ hash >> 8);
}

// The tags of the words; 0 in an empty slot.
constexpr auto word_tags = [] {
    std::array<uint8_t, slots> tags{};
    for (size_t tag = tokens::first_word; tag < tokens::yes + tokens::word_count; tag++) {
        uint8_t slot = slot_of(tokens::word(tag - tokens::yes));
        while (tags[slot] != 0) {
            slot++;
        }
        tags[slot] = uint8_t(tag);
    }
    return tags;
}();

class Packer {
  public:
    explicit Packer(Array<uint8_t, ScratchAllocator> &into) : into_(into) {}

    bool pack(const Json &json) {
        for (uint32_t value = 0; is_whole_;) {
            if (json.is_named(value)) {
                put_string(json.name(value), tokens::name_bit);
            }
            put_value(json, value);
            if (json.first(value) != Json::none) {
                value = json.first(value);
                continue;
            }
            if (json.is_container(value)) {
                close();
            }
            for (; value != 0 && json.next(value) == Json::none; value = json.parent_of_last(value)) {
                close();
            }
            if (value == 0) {
                break;
            }
            value = json.next(value);
        }
        return is_whole_;
    }

  private:
    void put(size_t byte) {
        is_whole_ = is_whole_ && into_.size() < most_packed_bytes && into_.push(uint8_t(byte));
    }

    void put_text(uint8_t tag, std::string_view text) {
        put(tag);
        size_t rest = text.size();
        for (; rest >= 0x80; rest >>= 7) {
            put(rest | 0x80);
        }
        put(rest);
        is_whole_ = is_whole_ && into_.append(reinterpret_cast<const uint8_t *>(text.data()), text.size());
    }

    void put_string(const JsonString &text, uint8_t flag) {
        const std::string_view written = text.written();
        if (text.is_escaped()) {
            return put_text(tokens::escaped_string | flag, written);
        }
        const uint8_t first_slot = slot_of(written);
        for (uint8_t slot = first_slot; word_tags[slot] != 0; slot++) {
            if (tokens::word(word_tags[slot] - tokens::yes) == written) {
                return put(word_tags[slot] | flag);
            }
        }
        if (is_whole_ && written.size() >= least_repeated_bytes && into_.size() < most_searched_bytes) {
            uint8_t slot = first_slot;
            for (; string_starts_[slot] != 0; slot++) {
                if (tokens::text(&into_[string_starts_[slot]]).written() == written) {
                    const size_t distance = into_.size() - string_starts_[slot];
                    put(tokens::reference | flag);
                    put(distance);
                    return put(distance >> 8);
                }
            }
            if (shared_strings_ < most_shared_strings) {
                shared_strings_++;
                string_starts_[slot] = uint16_t(into_.size());
            }
        }
        put_text(tokens::string | flag, written);
    }

    void put_value(const Json &json, uint32_t value) {
        switch (json.type(value)) {
        case Json::Type::null:
            return put(tokens::null);
        case Json::Type::boolean:
            return put(json.text(value) == "true" ? tokens::yes : tokens::no);
        case Json::Type::number:
            return put_text(tokens::number, json.text(value).written());
        case Json::Type::string:
            return put_string(json.text(value), 0);
        default:
            return open(json.type(value) == Json::Type::object ? tokens::object : tokens::array);
        }
    }

    // Until a container is closed, its size field holds the position of its parent.
    void open(uint8_t tag) {
        const size_t parent = std::exchange(open_, into_.size());
        for (const size_t byte : {size_t(tag), parent, parent >> 8, parent >> 16}) {
            put(byte);
        }
    }

    void close() {
        put(is_whole_ && into_[open_] == tokens::object ? tokens::end_object : tokens::end_array);
        if (is_whole_) {
            uint8_t *const head = &into_[open_];
            const size_t size = into_.size() - open_;
            open_ = tokens::size_field(head);
            head[1] = uint8_t(size);
            head[2] = uint8_t(size >> 8);
            head[3] = uint8_t(size >> 16);
        }
    }

    Array<uint8_t, ScratchAllocator> &into_;
    size_t open_ = 0; // the innermost open container
    bool is_whole_ = true;
    std::array<uint16_t, slots>
        string_starts_{}; // 0 in an empty slot; a string there would be the only token
    size_t shared_strings_ = 0;
};

} // namespace

Error PackedJson::parse(std::string_view text, PackedJson &into) {
    into = PackedJson();
    Json json;
    if (Error error = Json::parse(text, json)) {
        return error;
    }
    PackedJson made;
    if (!made.tokens_.reserve(text.size() / 2) || !Packer(made.tokens_).pack(json)) {
        return Error(ErrorKind::memory, "no memory left for JSON");
    }
    into = std::move(made);
    return {};
}

} // namespace kube32
