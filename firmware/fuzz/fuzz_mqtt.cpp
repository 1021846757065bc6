// Any bytes from an MQTT broker. The first byte sets the size of the reads, which must not change the
// packets. A message's topic and payload also serve as two topic filters.
#include "kube32/formats/mqtt_filters.hpp"
#include "kube32/mqtt/packets.hpp"

#include <cstdlib>
#include <vector>

namespace {

namespace mqtt = kube32::mqtt;
using Kind = mqtt::Packet::Kind;

constexpr uint32_t most_bytes = 300;

void require(bool holds) {
    if (!holds) {
        std::abort();
    }
}

void check_filters(std::string_view one, std::string_view other) {
    const bool is_covered = mqtt::covers(one, other);
    const auto both = mqtt::merged(one, other);
    if (mqtt::is_filter(one) && mqtt::is_filter(other)) {
        require(mqtt::covers(one, one) && (both || !is_covered) && both == mqtt::merged(other, one));
        require(!both || (mqtt::is_filter(*both) && mqtt::covers(*both, one) && mqtt::covers(*both, other)));
        require(!mqtt::is_topic(other) || is_covered == both.has_value());
    }
}

void check_message(const mqtt::Packet &message) {
    require(message.size <= most_bytes && message.size == 2 + message.topic.size() + message.payload.size());
    std::string again("\x20\x02\0\0", 4);
    mqtt::put_publish(again, message.topic, message.payload, message.is_retained);
    std::string_view input = again;
    mqtt::Parser parser(most_bytes);
    parser.next(input);
    const mqtt::Packet read = parser.next(input);
    require(input.empty() && read.kind == Kind::publish && read.topic == message.topic &&
            read.payload == message.payload && read.is_retained == message.is_retained);
    const size_t half = message.payload.find(' ');
    check_filters(message.payload, message.topic);
    check_filters(message.payload.substr(0, half), message.payload.substr(half + 1));
}

std::vector<std::string> packets_in(std::string_view stream, size_t read_bytes) {
    mqtt::Parser parser(most_bytes);
    std::vector<std::string> found;
    for (size_t at = 0; at < stream.size(); at += read_bytes) {
        const std::string_view part = stream.substr(at, read_bytes);
        const std::vector<char> copy(part.begin(), part.end()); // so that ASan sees a read past its end
        for (std::string_view input(copy.data(), copy.size()); !input.empty();) {
            const mqtt::Packet packet = parser.next(input);
            if (packet.kind == Kind::malformed) {
                require(parser.next(input).kind == Kind::malformed);
                found.emplace_back();
                return found;
            }
            if (packet.kind == Kind::incomplete) {
                require(input.empty());
                continue;
            }
            if (packet.kind == Kind::publish) {
                check_message(packet);
            }
            std::string &seen = found.emplace_back(packet.topic);
            seen += packet.payload;
            seen += {char(packet.kind), char(packet.code), char(packet.id), char(packet.is_retained)};
        }
    }
    return found;
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    if (size > 1) {
        const std::string_view stream(reinterpret_cast<const char *>(data) + 1, size - 1);
        require(packets_in(stream, size_t(data[0]) + 1) == packets_in(stream, stream.size()));
    }
    return 0;
}
