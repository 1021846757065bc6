// The role setting, and the console commands of a control plane.
#include "node/commands.hpp"
#include "node/settings.hpp"

#include "../testing.hpp"
#include "desk.hpp"

using namespace kube32;

namespace {

struct Devkit final : tests::Desk {
    bool has_psram() const override { return is_large; }
    bool can_be_control_plane() const override { return true; }
    void set_clock(uint64_t seconds) override { clock_s = seconds; }
    bool answers(const std::string &command, std::string_view text) {
        return commands.answer("K32_CMD:" + command).find(text) != text.npos;
    }

    bool is_large = true;
    uint64_t clock_s = 0;
    node::Commands commands{*this};
};

} // namespace

TEST_CASE("the role is refused without PSRAM, during a firmware trial, and if it is unknown") {
    Devkit board;
    CHECK(board.answers("ROLE:master", "the role must be"));
    CHECK(board.answers("ROLE:", "the role must be"));
    board.commands.note_trial(true);
    CHECK(board.answers("ROLE:control-plane", "firmware update"));
    board.commands.note_trial(false);
    board.is_large = false;
    CHECK(board.answers("ROLE:control-plane", "needs PSRAM"));
    CHECK(board.answers("KUBECONFIG", "is a worker"));
    CHECK(board.kept.empty());
}

TEST_CASE("only a role change that reaches the next boot deletes data, however often that boot is cut") {
    Devkit board;
    board.kept["role"] = "control-plane";
    CHECK(board.answers("ROLE:control-plane", "K32_OK"));
    CHECK(!node::has_changed_role(board));
    CHECK((board.answers("ROLE:worker", "K32_OK") && board.answers("ROLE:control-plane", "K32_OK")));
    CHECK(!node::has_changed_role(board));
    board.unwritable = "role";
    CHECK(board.answers("ROLE:worker", "K32_ERR"));
    CHECK(!node::has_changed_role(board));
    board.unwritable = "";
    CHECK(board.answers("ROLE:worker", "K32_OK"));
    CHECK((node::has_changed_role(board) && node::has_changed_role(board)));
    CHECK(!node::forget_control_plane(board, nullptr));
    CHECK(!node::has_changed_role(board));
}

TEST_CASE("TIME and PLAIN take only plausible numbers") {
    Devkit board;
    for (const char *wrong : {"TIME:", "TIME:5", "TIME:1800000000000", "TIME:1800000000x", "PLAIN:0",
                              "PLAIN:6443", "PLAIN:65536", "PLAIN:on"}) {
        CHECK_MESSAGE(board.answers(wrong, "K32_ERR"), wrong);
    }
    CHECK(board.clock_s == 0);
    CHECK(board.answers("TIME:1800000000", "K32_OK:TIME"));
    CHECK(board.clock_s == 1800000000);
}

TEST_CASE("BUDGET takes a size within its range, and only on a control plane") {
    Devkit board;
    CHECK(board.answers("BUDGET:512Ki", "only a control plane"));
    board.kept["role"] = "control-plane";
    for (const char *wrong : {"BUDGET:1287Ki", "BUDGET:278Ki", "BUDGET:512", "BUDGET:-300Ki", "BUDGET:all"}) {
        CHECK_MESSAGE(board.answers(wrong, "from 279Ki to 1286Ki"), wrong);
    }
    CHECK(board.answers("BUDGET:512Ki", "K32_OK"));
    CHECK(node::pod_budget(board).value_or(0) == 512 * 1024);
    CHECK(board.answers("BUDGET:", "K32_OK"));
    CHECK(!node::pod_budget(board));
}

TEST_CASE("an empty DISABLE turns native code on again after its crash") {
    Devkit board;
    board.kept["native-crashed"] = "ab01020304050607";
    CHECK(board.answers("DISABLE:wpa3", "K32_OK"));
    CHECK(!board.setting("native-crashed").empty());
    CHECK(board.answers("DISABLE:", "K32_OK"));
    CHECK(board.setting("native-crashed").empty());
}

TEST_CASE("DISABLE takes only the names of techniques") {
    Devkit board;
    CHECK(board.answers("DISABLE:wpa3,wifi", "rtc-buffers,cache-resize,fast-flash,wpa3,native-code"));
    CHECK(board.kept.empty());
    CHECK(board.answers("DISABLE:wpa3, rtc-buffers", "K32_OK"));
    CHECK(node::technique_names(*node::parse_techniques(board.kept["disable"])) == "rtc-buffers,wpa3");
}
