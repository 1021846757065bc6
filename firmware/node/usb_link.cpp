// The link's setting, and its facts on the console.
#include "usb_link.hpp"

#include "kube32/formats/strings.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/platform/system.hpp"

#include <charconv>

namespace kube32::node {

namespace {

// Takes ":<port>" off the front.
bool take_link_port(std::string_view &text, uint16_t &port) {
    if (!text.starts_with(':')) {
        return false;
    }
    const auto read = std::from_chars(text.data() + 1, text.data() + text.size(), port);
    text.remove_prefix(size_t(read.ptr - text.data()));
    return read.ec == std::errc() && port != 0;
}

// The computer sends whole seconds, so a clock that is about right is not stepped.
void follow_computer_clock(Machine &machine, uint64_t seconds) {
    constexpr uint64_t tolerance_s = 2;
    const uint64_t own_s = platform::unix_us() / 1000000;
    const bool differs = own_s + tolerance_s < seconds || seconds + tolerance_s < own_s;
    if (differs && seconds >= limits::wall_clock_min_s) {
        machine.set_clock(seconds);
    }
}

} // namespace

std::optional<net::LinkPortNumbers> parse_link(std::string_view value) {
    if (!value.starts_with(usb_link::kind)) {
        return std::nullopt;
    }
    value.remove_prefix(usb_link::kind.size());
    net::LinkPortNumbers ports;
    const bool is_read =
        value.empty() || (take_link_port(value, ports.kubelet) && take_link_port(value, ports.api) &&
                          take_link_port(value, ports.ingress) && value.empty());
    const bool differ =
        ports.kubelet != ports.api && ports.api != ports.ingress && ports.ingress != ports.kubelet;
    return is_read && differ ? std::optional(ports) : std::nullopt;
}

std::unique_ptr<net::SerialLink> open_link(async::Loop &loop, Machine &machine) {
    const auto ports = parse_link(machine.setting(link_setting));
    if (!ports) {
        return nullptr;
    }
    return std::make_unique<net::SerialLink>(
        loop, *ports, [&machine](uint64_t seconds) { follow_computer_clock(machine, seconds); });
}

kubelet::Facts usb_link_facts(std::string_view command) {
    kubelet::Facts facts;
    const net::SerialLink *link = net::SerialLink::current();
    if (link != nullptr && (command == "STATUS" || command == "NET")) {
        facts.emplace_back("link", usb_link::kind);
    }
    if (link != nullptr && command == "NET") {
        const net::LinkPortNumbers &ports = link->numbers();
        facts.emplace_back("linkPorts",
                           decimal(ports.kubelet) + ":" + decimal(ports.api) + ":" + decimal(ports.ingress));
        facts.emplace_back("linkState", link->is_up() ? "up" : "down");
        facts.emplace_back("linkSessions", decimal(link->sessions()));
        facts.emplace_back("linkRepeats", decimal(link->repeats()));
    }
    return facts;
}

} // namespace kube32::node
