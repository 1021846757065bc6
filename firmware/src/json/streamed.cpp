#include "kube32/json/streamed.hpp"

#include "kube32/base/memory.hpp"

namespace kube32 {

namespace {

// Passes the pieces of the value's text to `take`.
template <class Take> void stream_json(JsonView value, Take take) {
    class Sink final : public TextSink {
      public:
        explicit Sink(Take &its_take) : take_(its_take) {}
        void put(std::string_view piece) override { take_(piece); }

      private:
        Take &take_;
    } sink(take);
    value.write(sink);
}

} // namespace

uint64_t json_hash(JsonView value) {
    uint64_t hash = 0xCBF29CE484222325; // FNV-1a
    stream_json(value, [&hash](std::string_view piece) {
        for (const char c : piece) {
            hash = (hash ^ uint8_t(c)) * 0x100000001B3;
        }
    });
    return hash;
}

bool starts_with_json(std::string_view text, JsonView value) {
    bool matches = true;
    stream_json(value, [&](std::string_view piece) {
        matches = matches && text.starts_with(piece);
        text.remove_prefix(matches ? piece.size() : 0);
    });
    return matches;
}

std::optional<std::string> checked_json(JsonView value) {
    size_t bytes = 0;
    stream_json(value, [&bytes](std::string_view piece) { bytes += piece.size(); });
    std::string text;
    if (!memory::has_room_for(text, bytes)) {
        return std::nullopt;
    }
    StringSink sink(text);
    value.write(sink);
    return text;
}

} // namespace kube32
