// The DNS wire format (RFC 1035, section 4), as far as A records need it.
#include "kube32/net/mdns.hpp"

#include <algorithm>
#include <cstring>

namespace kube32::net::mdns {

namespace {

constexpr uint16_t type_a = 1;
constexpr uint16_t type_aaaa = 28;
constexpr uint16_t type_nsec = 47;
constexpr uint16_t any = 255;
constexpr uint16_t class_in = 1;
constexpr uint16_t cache_flush = 0x8000; // in a question: a unicast response is preferred
constexpr uint16_t flag_response = 0x8000;
constexpr uint16_t flag_authoritative = 0x0400;
constexpr uint16_t opcode_and_error = 0x780F;
constexpr uint16_t first_name = 0xC00C; // a pointer to the name that follows the header
constexpr size_t max_label_bytes = 63;
constexpr int max_name_steps = 128; // labels and pointers; it ends pointer loops
constexpr uint16_t ttl_s = 120;
constexpr uint16_t one_shot_ttl_s = 10;

void put(std::string &packet, std::initializer_list<uint16_t> values) {
    for (const uint16_t value : values) {
        packet += char(value >> 8);
        packet += char(value);
    }
}

std::string_view next_label(std::string_view &name) {
    const std::string_view label = name.substr(0, name.find('.'));
    name.remove_prefix(std::min(label.size() + 1, name.size()));
    return label;
}

bool put_name(std::string &packet, std::string_view name) {
    while (!name.empty()) {
        const std::string_view label = next_label(name);
        if (label.empty() || label.size() > max_label_bytes) {
            return false;
        }
        packet += char(label.size());
        packet += label;
    }
    packet += '\0';
    return true;
}

bool same_label(std::string_view one, std::string_view other) {
    const auto fold = [](char c) { return c >= 'A' && c <= 'Z' ? c + ('a' - 'A') : c; };
    return std::equal(one.begin(), one.end(), other.begin(), other.end(),
                      [fold](char a, char b) { return fold(a) == fold(b); });
}

// After a malformed field `ok` stays false, and reads give zeros.
struct PacketReader {
    std::string_view packet;
    size_t at = 0;
    bool ok = true;

    std::string_view take(size_t size) {
        ok = ok && at + size <= packet.size();
        at += size;
        return ok ? packet.substr(at - size, size) : std::string_view();
    }
    uint16_t number(size_t size = 2) {
        uint16_t value = 0;
        for (const char c : take(size)) {
            value = uint16_t(value << 8 | uint8_t(c));
        }
        return value;
    }
    // Reads a name, and compares it.
    bool name_is(std::string_view wanted) {
        bool is_same = true;
        size_t end = 0;
        for (int step = 0; ok && step < max_name_steps; step++) {
            const size_t size = number(1);
            if (size == 0) {
                at = end != 0 ? end : at;
                return ok && is_same && wanted.empty();
            }
            if (size >= 0xC0) {
                const size_t target = (size & 0x3F) << 8 | number(1);
                end = end != 0 ? end : at;
                at = target;
            } else {
                ok = size <= max_label_bytes;
                is_same = same_label(take(size), next_label(wanted)) && is_same;
            }
        }
        ok = false;
        return false;
    }
};

} // namespace

std::string query(uint16_t id, std::string_view host) {
    std::string packet;
    put(packet, {id, 0, 1, 0, 0, 0});
    if (!put_name(packet, host)) {
        return {};
    }
    put(packet, {type_a, class_in});
    return packet;
}

std::string response(std::string_view packet, std::string_view host, uint32_t address, bool is_one_shot) {
    PacketReader reader{packet};
    const uint16_t id = reader.number();
    const bool is_query = (reader.number() & (flag_response | opcode_and_error)) == 0;
    uint16_t questions = reader.number();
    reader.take(6);
    uint16_t type = 0;
    bool is_asked = false;
    while (is_query && reader.ok && !is_asked && questions-- > 0) {
        const bool is_host = reader.name_is(host);
        type = reader.number();
        const int kind = reader.number() & ~cache_flush;
        is_asked = is_host && (kind == class_in || kind == any) &&
                   (type == type_a || type == any || (type == type_aaaa && !is_one_shot));
    }
    std::string made;
    if (!is_asked) {
        return made;
    }
    put(made, {is_one_shot ? id : uint16_t(0), flag_response | flag_authoritative, is_one_shot, 1, 0,
               !is_one_shot});
    put_name(made, host);
    if (is_one_shot) {
        put(made, {type, class_in, first_name, type_a, class_in, 0, one_shot_ttl_s, sizeof address});
    } else {
        put(made, {type_a, class_in | cache_flush, 0, ttl_s, sizeof address});
    }
    made.append(reinterpret_cast<const char *>(&address), sizeof address);
    if (!is_one_shot) { // "only an A record", or resolvers wait seconds for an IPv6 address
        put(made, {first_name, type_nsec, class_in | cache_flush, 0, ttl_s, 5, first_name, 1});
        made += char(0x80 >> type_a);
    }
    return made;
}

std::optional<uint32_t> address_in(std::string_view packet, uint16_t id, std::string_view host) {
    PacketReader reader{packet};
    if (reader.number() != id || (reader.number() & (flag_response | opcode_and_error)) != flag_response) {
        return std::nullopt;
    }
    uint16_t questions = reader.number();
    uint16_t answers = reader.number();
    reader.take(4);
    while (reader.ok && questions-- > 0) {
        reader.name_is(host);
        reader.take(4);
    }
    while (reader.ok && answers-- > 0) {
        const bool is_host = reader.name_is(host);
        const uint16_t type = reader.number();
        reader.take(6); // class and TTL
        const std::string_view data = reader.take(reader.number());
        uint32_t address = 0;
        if (is_host && type == type_a && data.size() == sizeof address) {
            std::memcpy(&address, data.data(), sizeof address);
            return address;
        }
    }
    return std::nullopt;
}

} // namespace kube32::net::mdns
