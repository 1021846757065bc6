// The packets: "IMPROV", version, type, length, data, checksum.
#include "improv.hpp"

#include "commands.hpp"
#include "settings.hpp"

#include "kube32/generated/board.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/net/serial_link.hpp"

#include <cctype>
#include <initializer_list>
#include <numeric>

namespace kube32::node::improv {

namespace {

constexpr std::string_view header = "IMPROV\x01";
constexpr size_t length_at = header.size() + 1;
constexpr size_t data_at = length_at + 1;

enum Type : char { state = 1, error = 2, command = 3, result = 4 };
enum State : char { ready = 2, provisioning = 3, provisioned = 4 };
enum Fault : char { none = 0, invalid = 1, unknown = 2, cannot_connect = 3 };
enum Command : char { set_network = 1, ask_state = 2, ask_device = 3 };

uint8_t byte(std::string_view text, size_t at) {
    return uint8_t(text[at]);
}

char checksum(std::string_view text) {
    return char(std::accumulate(text.begin(), text.end(), 0U,
                                [](unsigned sum, char next) { return sum + uint8_t(next); }));
}

std::string packet(Type type, std::string_view data) {
    std::string made(header);
    made += type;
    made += char(data.size());
    made += data;
    made += checksum(made);
    return made + "\n";
}

std::string one(Type type, char value) {
    return packet(type, {&value, 1});
}

std::string with_length(std::string_view text) {
    return char(text.size()) + std::string(text);
}

std::string results(Command answered, std::initializer_list<std::string_view> texts) {
    std::string all;
    for (const std::string_view text : texts) {
        all += with_length(text);
    }
    return packet(result, std::string(1, answered) + with_length(all));
}

// Takes a text with its length off the front. False if it is not all there.
bool take(std::string_view &from, std::string_view &into) {
    if (from.empty() || from.size() <= byte(from, 0)) {
        return false;
    }
    into = from.substr(1, byte(from, 0));
    from.remove_prefix(1 + into.size());
    return true;
}

} // namespace

bool begins(std::string_view pending) {
    return pending.substr(0, header.size()) == header;
}

bool is_whole(std::string_view pending) {
    return pending.size() > data_at && pending.size() == data_at + byte(pending, length_at) + 1;
}

std::string chip_family(std::string_view firmware_kind) {
    std::string family;
    for (const char c : firmware_kind.substr(0, firmware_kind.find('-'))) {
        family += family == "ESP32" ? "-" : "";
        family += char(std::toupper(c));
    }
    return family;
}

std::string Service::try_network(std::string_view data) {
    std::string_view ssid;
    std::string_view password;
    if (!take(data, ssid) || !take(data, password) || !data.empty()) {
        return one(error, invalid);
    }
    const WifiCredentials wifi{std::string(ssid), std::string(password)};
    if (ssid.empty() || !is_valid(wifi)) {
        return one(error, cannot_connect);
    }
    if (Network *network = machine_.network(); network != nullptr && net::SerialLink::current() == nullptr) {
        candidate_ = wifi;
        deadline_ms_.reset();
        network->configure(wifi);
        return one(error, none) + one(state, provisioning);
    }
    if (keep_network(machine_, wifi)) { // a process or a linked board has no radio to try them with
        return one(error, cannot_connect);
    }
    commands_.want_restart();
    return one(error, none) + one(state, provisioned) + results(set_network, {});
}

std::string Service::poll(uint64_t now_ms) {
    if (!candidate_) {
        return {};
    }
    Network &network = *machine_.network();
    deadline_ms_ = deadline_ms_.value_or(now_ms + limits::board_connect_ms);
    const bool is_current = network.uses(*candidate_); // a console command may have replaced it
    const Network::State now = network.state();
    if (is_current && now == Network::State::connecting && now_ms < *deadline_ms_) {
        return {};
    }
    const bool is_stored = is_current && now == Network::State::up && !keep_network(machine_, *candidate_);
    candidate_.reset();
    if (is_stored) {
        return one(state, provisioned) + results(set_network, {});
    }
    network.configure(stored_wifi(machine_));
    return one(error, cannot_connect) + one(state, ready);
}

std::string Service::current_state() {
    if (candidate_) {
        return one(state, provisioning);
    }
    const Network *network = machine_.network();
    const bool uses_wifi = !stored_wifi(machine_).ssid.empty() && net::SerialLink::current() == nullptr;
    const bool works = uses_wifi && (network == nullptr || !network->has_failed());
    return works ? one(state, provisioned) + results(ask_state, {}) : one(state, ready);
}

std::string Service::answer(std::string_view packet) {
    const std::string_view data = packet.substr(data_at, byte(packet, length_at));
    std::string_view arguments = data.substr(std::min<size_t>(1, data.size()));
    std::string_view of_command;
    if (packet.back() != checksum(packet.substr(0, packet.size() - 1)) || packet[header.size()] != command ||
        data.empty() || !take(arguments, of_command) || !arguments.empty()) {
        return one(error, invalid);
    }
    switch (data.front()) {
    case set_network:
        return try_network(of_command);
    case ask_state:
        return current_state();
    case ask_device: // ESP Web Tools compares the name and the version with those in manifest.json
        return results(ask_device, {"kube32", names::version.substr(1), chip_family(board::firmware_kind),
                                    commands_.name()});
    default:
        return one(error, unknown);
    }
}

} // namespace kube32::node::improv
