// The kubelet's reading of quantities.
#include "../testing.hpp"

#include "kube32/client/api.hpp"

using namespace kube32;

TEST_CASE("a kubelet rounds a quantity up, and refuses a negative or malformed one") {
    CHECK(client::quantity("64Ki").value_or(0) == 65536);
    CHECK(client::quantity("1.1k").value_or(0) == 1100);
    CHECK(client::quantity("1500m").value_or(0) == 2);
    CHECK(client::quantity("1e3").value_or(0) == 1000);
    CHECK(client::quantity("100Ei").value_or(0) == 9'000'000'000'000'000'000U);
    CHECK(client::amount("500m").value_or(0) == 0.5);
    for (const char *text : {"", "-1", "-1m", "Ki", "1KB", "0x10", "inf"}) {
        CHECK(!client::quantity(text));
        CHECK(!client::amount(text));
    }
}
