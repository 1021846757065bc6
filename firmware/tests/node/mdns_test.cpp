// mDNS packets, and name lookup.
#include "kube32/net/mdns.hpp"
#include "kube32/net/resolver.hpp"

#include "../testing.hpp"

#include <arpa/inet.h>

using namespace kube32;
using namespace std::string_literals;

TEST_CASE("the mDNS responder answers for its own name only") {
    const auto answer = [](std::string_view packet) {
        return net::mdns::response(packet, "devkit.local", htonl(0x0A000005), true);
    };
    const std::string query = net::mdns::query(7, "DevKit.local");
    CHECK(answer(query) == "\0\7\x84\0\0\1\0\1\0\0\0\0\6devkit\5local\0\0\1\0\1"
                           "\xC0\x0C\0\1\0\1\0\0\0\x0A\0\4\x0A\0\0\5"s);
    CHECK(net::mdns::address_in(answer(query), 7, "devkit.local") == htonl(0x0A000005));
    CHECK(!net::mdns::address_in(answer(query), 8, "devkit.local"));
    for (const char *other : {"devkit", "devkit2.local", "devkit.local.x"}) {
        CHECK(answer(net::mdns::query(7, other)).empty());
    }
    for (size_t size = 0; size < query.size(); size++) {
        CHECK(answer(query.substr(0, size)).empty());
    }
    const std::string two_questions = "\0\7\0\0\0\2\0\0\0\0\0\0\1x\5local\0\0\1\0\1"s;
    CHECK(answer(two_questions + "\6devkit\xC0\x0E\0\1\x80\1"s) == answer(query));
    CHECK(answer(two_questions + "\xC0\x19\0\1\0\1"s).empty()); // a pointer to itself
}

TEST_CASE("other names go to the system's resolver") {
    async::Loop loop;
    std::optional<uint32_t> found;
    const auto look_up = [&]() -> async::Task<void> { found = co_await net::resolve(loop, "localhost"); };
    loop.run(look_up());
    CHECK(found == htonl(0x7F000001));
}
