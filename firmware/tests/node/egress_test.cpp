// The egress guard's decision. Nothing is connected to.
#include "kube32/api/egress.hpp"

#include "../testing.hpp"

TEST_CASE("pods are kept from local, reserved and node addresses unless a CIDR allows them") {
    using kube32::api::egress::is_protected;
    for (const char *address :
         {"127.0.0.1", "127.255.0.9", "0.0.0.0", "169.254.7.7", "224.0.0.251", "255.255.255.255"}) {
        CHECK(is_protected(address, "192.168.0.0/16 ::/0 0.0.0.0 0.0.0.0/ 0.0.0.0/33 /0", false));
        CHECK(!is_protected(address, std::string("10.0.0.0/8,\n") + address + "/32", false));
    }
    for (const char *address : {"192.168.1.5", "10.0.0.2", "203.0.113.9"}) {
        CHECK(!is_protected(address, "", false));
        CHECK(is_protected(address, "192.168.1.6/31", true));
        CHECK(!is_protected(address, "0.0.0.0/0", true));
    }
}
