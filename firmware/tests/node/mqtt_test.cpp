// MQTT packets and filters, with the examples and rules of the MQTT 3.1.1 standard.
#include "../../src/mqtt/discovery.hpp"

#include "kube32/formats/mqtt_filters.hpp"
#include "kube32/mqtt/packets.hpp"

#include "../testing.hpp"

namespace kube32::mqtt {
namespace {

using namespace std::string_literals;

Packet::Kind kind_after_connack(const std::string &bytes, uint32_t most_bytes = 1000) {
    const std::string stream = "\x20\x02\0\0"s + bytes;
    std::string_view input = stream;
    Parser parser(most_bytes);
    parser.next(input);
    return parser.next(input).kind;
}

TEST_CASE("mqtt: the remaining length is encoded as in table 2.4") {
    for (const auto &[size, length] :
         {std::pair{127u, "\x7F"s}, {128u, "\x80\x01"s}, {16383u, "\xFF\x7F"s}, {16384u, "\x80\x80\x01"s}}) {
        std::string packet;
        put_publish(packet, "a/b", std::string(size - 5, 'x'), true);
        CHECK(packet.starts_with("\x31" + length + "\0\3a/bx"s));
        CHECK(kind_after_connack(packet, size) == Packet::Kind::publish);
        CHECK(kind_after_connack(packet, 200) ==
              (size > 200 ? Packet::Kind::skipped : Packet::Kind::publish));
    }
}

TEST_CASE("mqtt: protocol violations are malformed") {
    for (const std::string &packet : {
             "\x20\x02\0\0"s,             // a second CONNACK
             "\x30\x80\x80\x80\x80\x01"s, // five bytes of length
             "\x32\x05\0\1x\0\1"s,        // QoS 1
             "\x38\x03\0\1x"s,            // DUP with QoS 0
             "\x30\x03\0\2x"s,            // a topic beyond the end
             "\x30\x03\0\0x"s,            // no topic
             "\x30\x03\0\1+"s,
             "\x30\x03\0\1\0"s,
             "\x30\x05\0\3\xED\xA0\x80"s, // a surrogate
             "\x90\x03\0\1\3"s,           // a reserved return code
             "\x90\x03\0\0\0"s,           // packet identifier 0
             "\xD1\0"s,                   // reserved flags
             "\xC0\0"s,                   // a client's packet
         }) {
        CHECK(kind_after_connack(packet) == Packet::Kind::malformed);
    }
    std::string_view early("\xD0\0", 2);
    CHECK(Parser(10).next(early).kind == Packet::Kind::malformed);
}

TEST_CASE("mqtt: filters match as in section 4.7") {
    CHECK(covers("sport/tennis/player1/#", "sport/tennis/player1/score/wimbledon"));
    CHECK((covers("sport/#", "sport") && covers("sport/+", "sport/") && covers("+/+", "/finance")));
    CHECK_FALSE((covers("sport/+", "sport") || covers("+", "/finance") || covers("sport/+", "sport/#")));
    CHECK_FALSE((covers("#", "$SYS/a") || covers("+/monitor/Clients", "$SYS/monitor/Clients")));
    for (const char *text :
         {"sport/tennis#", "sport/tennis/#/ranking", "sport+", "", "a\xC2\x85", "\xEF\xBF\xBF"}) {
        CHECK_FALSE(is_filter(text));
    }
    CHECK((merged("a/+", "+/b") == "+/+" && merged("a", "a/#") == "a/#" && !merged("a/+", "a")));
}

TEST_CASE("mqtt: a driver cannot write templates or topics") {
    bool is_complete = true;
    const char *description =
        R"({"readings":{"a'}}":"C","b/#":"C","":"C","c":[]},"actions":[1,{"action":2}]})";
    const Value found = entities_of(Value::wrap(description), is_complete);
    CHECK((found.size() == 1 && found.has("sensor/c") && !is_complete));
}

} // namespace
} // namespace kube32::mqtt
