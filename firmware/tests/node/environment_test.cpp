// A container's own variables and those of Services form one sorted environment.
#include "../../src/kubelet/config.hpp"

#include "../testing.hpp"

using namespace kube32;
using namespace kube32::kubelet;

TEST_CASE("a container's variables are sorted among those of Services, and hide them") {
    Environment environment;
    environment.links.add("web-2", "10.96.0.7", "80", "http-alt");
    environment.links.add("web-2", "10.96.0.7", "123", "");
    environment.own = {{"A", "a"}, {"WEB_2_PORT_80_TCP", "own"}, {"WEB_2_Q", ""}, {"Z", "z"}};
    CHECK(expanded("$(WEB_2_PORT) $(WEB_2_PORT_80_TCP) $(WEB_2) $()", environment) ==
          "tcp://10.96.0.7:80 own $(WEB_2) $()");

    PackedVariables packed(environment);
    std::string listed;
    for (size_t index = 0; index < packed.size(); index++) {
        const std::pair<std::string, std::string> variable(packed.at(index));
        CHECK((packed.find(variable.first) == variable.second));
        listed += variable.first + "=" + variable.second + " ";
    }
    CHECK(listed ==
          "A=a WEB_2_PORT=tcp://10.96.0.7:80 WEB_2_PORT_123_TCP=tcp://10.96.0.7:123 "
          "WEB_2_PORT_123_TCP_ADDR=10.96.0.7 WEB_2_PORT_123_TCP_PORT=123 WEB_2_PORT_123_TCP_PROTO=tcp "
          "WEB_2_PORT_80_TCP=own WEB_2_PORT_80_TCP_ADDR=10.96.0.7 WEB_2_PORT_80_TCP_PORT=80 "
          "WEB_2_PORT_80_TCP_PROTO=tcp WEB_2_Q= WEB_2_SERVICE_HOST=10.96.0.7 WEB_2_SERVICE_PORT=80 "
          "WEB_2_SERVICE_PORT_HTTP_ALT=80 Z=z ");
    CHECK(!packed.find("WEB_2_SERVICE_PORT_"));
}
