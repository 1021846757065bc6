// The logs of a node share one limit.
#include "../../src/kubelet/log.hpp"

#include "kube32/generated/limits.hpp"

#include "../../platform/common/profile.hpp"
#include "../testing.hpp"

#include <list>

using namespace kube32;

namespace {

std::string whole_log(const kubelet::Log &log) {
    std::string text;
    kubelet::Log::Reader reader(log, {});
    for (std::string piece; reader.next(piece);) {
        CHECK(piece.size() <= 1100);
        text += piece;
    }
    return text;
}

} // namespace

TEST_CASE("when a board's logs are full together, the longest loses its oldest lines") {
    REQUIRE(platform::choose_profile("board"));
    {
        async::Loop loop;
        kubelet::Log quiet(loop, "");
        quiet.note("the only line");
        std::list<kubelet::Log> busy;
        const auto fill = [&] {
            kubelet::Log &log = busy.emplace_back(loop, "");
            for (int line = 0; line < 100; line++) {
                log.note(std::string(64, '.').append(std::to_string(1000 + line)));
            }
        };
        fill();
        const size_t alone = whole_log(busy.front()).size();
        CHECK(alone == limits::pod_log_ring_bytes / 100 * 69); // a line counts 100 bytes, and has 69
        for (int more = 0; more < 7; more++) {
            fill();
        }
        size_t lines = 0;
        for (const kubelet::Log &log : busy) {
            const std::string text = whole_log(log);
            CHECK(text.ends_with("1099\n"));
            CHECK(text.size() / 69 >= 9);
            lines += text.size() / 69;
        }
        CHECK(lines * 100 <= limits::node_log_bytes);
        CHECK(whole_log(quiet) == "the only line\n");
    }
    REQUIRE(platform::choose_profile("sim"));
}
