// A node's record names its join token, so it must stay until that token is revoked.
#include "../../worlds.hpp"
#include "../lone_node.hpp"
#include "local_api.hpp"

#include "kube32/api/identity/access.hpp"
#include "kube32/api/identity/credentials.hpp"

#include <filesystem>

using namespace kube32;

TEST_CASE("a removal that cannot revoke the join token fails, and can be repeated") {
    async::Loop loop;
    tests::World world;
    const kubelet::testing::Folder folder;
    api::Credentials credentials(loop, folder.path, "control");
    const auto open = [&]() -> async::Task<void> {
        const Error error = co_await credentials.open(Value::none());
        CHECK(!error);
    };
    loop.run(open());
    REQUIRE(!credentials.nodes.store("lost", make_json("{token:'digest',invitation:0}")));
    tests::LocalApi server(loop, world.store());
    server.cluster.credentials = &credentials;
    server.cluster.serve("nodecredentials", api::handle_node_credentials);
    const std::string removal = tests::LocalApi::request("DELETE /apis/kube32.io/v1/nodecredentials/lost");
    const std::string join_token(credentials.join_token());
    api::UserInfo user;

    const std::string obstacle = folder.path + "/pki/tokens.json.part";
    std::filesystem::create_directories(obstacle + "/file");
    CHECK(server.send(removal) == 500);
    CHECK(server.answer.find("tokens.json") != std::string::npos);
    CHECK(credentials.has_joined("lost"));

    std::filesystem::remove_all(obstacle);
    CHECK(server.send(removal) == 200);
    CHECK(!credentials.has_joined("lost"));
    CHECK(bool(credentials.by_token(join_token, user)));
}
