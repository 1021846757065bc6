// See docs/reference/console.md.
#include "test_commands.hpp"

#include "kube32/formats/strings.hpp"
#include "kube32/generated/messages_hardware.hpp"
#include "kube32/hardware/board.hpp"
#include "kube32/hardware/test_lease.hpp"

namespace kube32::node {

void begin_stored_test(const Machine &machine, hardware::Board &board) {
    if (const std::string pins = machine.setting(test_setting); !pins.empty()) {
        board.begin_test(hardware::Bits(parse_integer(pins).value_or(0)));
    }
}

Error lease_command(hardware::Board *board, std::string_view value, kubelet::Facts &report) {
    hardware::TestLease *lease = board != nullptr ? board->test_lease() : nullptr;
    if (lease == nullptr) {
        return Error::of(ErrorKind::refused, text::hardware::no_test);
    }
    if (value == "end") {
        lease->end();
    } else if (is_digits(value)) {
        lease->set_unix_ms(uint64_t(parse_integer(value).value_or(0)));
    } else if (!value.empty()) {
        return Error::of(ErrorKind::argument, text::hardware::bad_input, "the value", "a number or end");
    }
    lease->renew();
    const auto add = [&report](std::string_view name, std::string_view fact) {
        report.emplace_back(name, fact);
    };
    add("state", lease->has_stopped_pods ? "stopped" : lease->ended.is_set() ? "stopping" : "held");
    add("renewals", decimal(lease->renewals()));
    add("failed", lease->failed_drivers);
    return {};
}

} // namespace kube32::node
