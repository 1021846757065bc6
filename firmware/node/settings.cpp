// Settings: their rules, and what they mean for a node.
#include "settings.hpp"

#include "role.hpp"
#include "usb_link.hpp"

#include "kube32/base/words.hpp"
#include "kube32/client/api.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_hardware.hpp"
#include "kube32/generated/messages_links.hpp"
#include "kube32/generated/messages_roles.hpp"
#include "kube32/hardware/board.hpp"

#include <algorithm>
#include <charconv>

namespace kube32::node {

namespace {

constexpr size_t most_network_bytes = 32;
constexpr size_t least_password_bytes = 8;
constexpr size_t most_password_bytes = 63;
constexpr size_t raw_key_digits = 64;
constexpr uint16_t own_ports[] = {6443, 7000}; // API server and kubelet

template <size_t Fields, class... Values> Error wrong(const Text<Fields> &text, const Values &...values) {
    return Error::of(ErrorKind::argument, text, values...);
}

bool is_name(std::string_view name) {
    const auto is_plain = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); };
    return name.size() <= limits::node_name_chars && !name.empty() && is_plain(name.front()) &&
           is_plain(name.back()) &&
           std::all_of(name.begin(), name.end(), [&](char c) { return is_plain(c) || c == '-' || c == '.'; });
}

bool is_printable(std::string_view text) {
    return std::all_of(text.begin(), text.end(), [](char c) { return c > ' ' && c < 0x7F; });
}

// "<ip>:<port>"; either may be left out.
bool read_address(std::string_view text, std::string &ip, uint16_t &port) {
    const size_t colon = std::min(text.find(':'), text.size());
    ip = text.substr(0, colon);
    const std::string_view digits = text.substr(std::min(colon + 1, text.size()));
    const auto read = std::from_chars(digits.data(), digits.data() + digits.size(), port);
    return ip.find_first_not_of("0123456789.") == ip.npos &&
           (digits.empty() || (read.ec == std::errc() && read.ptr == digits.data() + digits.size()));
}

std::optional<uint16_t> read_plain_port(std::string_view text) {
    std::string ip;
    uint16_t port = 0;
    const bool is_port = read_address(":" + std::string(text), ip, port) && port != 0;
    return is_port && std::count(std::begin(own_ports), std::end(own_ports), port) == 0 ? std::optional(port)
                                                                                        : std::nullopt;
}

std::optional<uint64_t> read_budget(std::string_view text) {
    const uint64_t bytes = client::quantity(text).value_or(0);
    const bool is_allowed =
        bytes >= limits::cluster_own_memory_bytes && bytes <= limits::cluster_own_memory_max_bytes;
    return is_allowed ? std::optional(bytes / 1024 * 1024) : std::nullopt;
}

Error check(std::string_view command, std::string_view value) {
    if (value.empty()) {
        return {};
    }
    if (command == "NAME" && !is_name(value)) {
        return wrong(text::console::setting_name, static_cast<unsigned long long>(limits::node_name_chars));
    }
    if (command == "API") {
        Options ignored;
        return read_server(value, ignored);
    }
    if (command == "TOKEN" && !is_printable(value)) {
        return wrong(text::console::setting_token);
    }
    if (command == "BOARD" && hardware::find_layout(value) == nullptr) {
        return wrong(text::hardware::unknown_board, hardware::layout_names());
    }
    if (command == "DISABLE" && !parse_techniques(value)) {
        return wrong(text::roles::bad_technique, technique_names(technique::all));
    }
    if (command == "LINK" && !parse_link(value)) {
        return wrong(text::links::usb_setting);
    }
    if (command == "TEST" && !is_digits(value)) {
        return wrong(text::hardware::bad_input, "the value", "a number");
    }
    if (command == "PLAIN" && !read_plain_port(value)) {
        return wrong(text::roles::bad_port);
    }
    if (command == "BUDGET" && !read_budget(value)) {
        return wrong(text::roles::bad_budget, unsigned(limits::cluster_own_memory_bytes / 1024),
                     unsigned(limits::cluster_own_memory_max_bytes / 1024));
    }
    std::string ip;
    uint16_t port = 0;
    if (command == "ADDRESS" && !read_address(value, ip, port)) {
        return wrong(text::console::setting_address);
    }
    return {};
}

Error keep_wifi(Machine &machine, std::string_view value, bool is_hex) {
    const auto decode = [is_hex](std::string_view part) {
        return is_hex ? decode_hex(part) : std::string(part);
    };
    const size_t colon = std::min(value.find(':'), value.size());
    const auto ssid = decode(value.substr(0, colon));
    const auto password = decode(value.substr(std::min(colon + 1, value.size())));
    return ssid && password ? keep_network(machine, {*ssid, *password}) : wrong(text::console::setting_wifi);
}

} // namespace

std::optional<std::string> decode_hex(std::string_view digits) {
    std::string bytes;
    for (; digits.size() >= 2; digits.remove_prefix(2)) {
        uint8_t value = 0;
        if (std::from_chars(digits.data(), digits.data() + 2, value, 16).ptr != digits.data() + 2) {
            break;
        }
        bytes += char(value);
    }
    return digits.empty() ? std::optional(bytes) : std::nullopt;
}

WifiCredentials stored_wifi(const Machine &machine) {
    return {machine.setting("wifi_ssid"), machine.setting(wifi_password)};
}

bool is_valid(const WifiCredentials &wifi) {
    const size_t size = wifi.password.size();
    const bool is_key = (size >= least_password_bytes && size <= most_password_bytes) ||
                        (size == raw_key_digits && decode_hex(wifi.password));
    // The driver and NVS take C strings.
    const bool has_zero = (wifi.ssid + wifi.password).find('\0') != std::string::npos;
    return wifi.ssid.size() <= most_network_bytes && !has_zero &&
           (size == 0 || (is_key && !wifi.ssid.empty()));
}

Error keep_network(Machine &machine, const WifiCredentials &wifi) {
    if (!is_valid(wifi)) {
        return wrong(text::console::setting_wifi);
    }
    const std::string old_password = machine.setting(wifi_password);
    if (Error error = machine.set(wifi_password, wifi.password)) {
        return error;
    }
    if (Error error = machine.set("wifi_ssid", wifi.ssid)) {
        Error not_undone = machine.set(wifi_password, old_password);
        return not_undone ? std::move(not_undone) : std::move(error);
    }
    if (Network *network = machine.network()) {
        network->configure(wifi);
    }
    const bool leaves_link = !wifi.ssid.empty() && !machine.setting(link_setting).empty();
    return leaves_link ? machine.set(link_setting, "") : Error();
}

bool is_setting(std::string_view command) {
    return std::any_of(std::begin(settings), std::end(settings),
                       [command](const Setting &setting) { return setting.command == command; });
}

Error keep_setting(Machine &machine, std::string_view command, std::string_view value) {
    if (command == "WIFI" || command == "WIFIHEX") {
        return keep_wifi(machine, value, command == "WIFIHEX");
    }
    if (command == "ROLE") {
        return set_role(machine, value);
    }
    if (command == "BUDGET" && !value.empty() && !wants_control_plane(machine)) {
        return wrong(text::roles::budget_of_worker);
    }
    if (Error error = check(command, value)) {
        return error;
    }
    if (command == "DISABLE" && value.empty()) {
        if (Error error = machine.set(native_crash_setting, "")) {
            return error;
        }
    }
    for (const Setting &setting : settings) {
        if (setting.command == command) {
            return machine.set(setting.name, value);
        }
    }
    return {};
}

std::string name_of(const Machine &machine, const Options &options) {
    const std::string name = machine.setting("name");
    return name.empty() ? options.name : name;
}

std::optional<uint16_t> plain_port(const Machine &machine) {
    return read_plain_port(machine.setting("plain"));
}

std::optional<uint64_t> pod_budget(const Machine &machine) {
    return read_budget(machine.setting("budget"));
}

void read_identity(const Machine &machine, Options &into) {
    into.name = name_of(machine, into);
    std::string ip;
    uint16_t port = 0;
    if (const net::SerialLink *link = net::SerialLink::current()) {
        into.node_ip = usb_link::address;
        into.port = link->numbers().kubelet;
    } else if (read_address(machine.setting("node_ip"), ip, port)) {
        into.node_ip = ip.empty() ? into.node_ip : ip;
        into.port = port == 0 ? into.port : port;
    }
}

Error read_settings(const Machine &machine, Options &into) {
    read_identity(machine, into);
    if (wants_control_plane(machine)) {
        return check_control_plane(machine) ? wrong(text::board::control_plane)
                                            : wrong(text::roles::needs_restart);
    }
    const std::string server = machine.setting("api");
    const std::string token = machine.setting("token");
    if (server.empty() || token.empty()) {
        return wrong(text::board::no_server);
    }
    Error error = read_server(server, into);
    if (!error && into.is_plain && net::SerialLink::current() != nullptr) {
        return wrong(text::links::usb_plaintext);
    }
    return error ? std::move(error) : read_token(token, into);
}

} // namespace kube32::node
