// The console's commands.
#include "commands.hpp"

#include "last_crash.hpp"
#include "peripherals.hpp"
#include "settings.hpp"
#include "test_commands.hpp"
#include "usb_link.hpp"

#include "kube32/base/words.hpp"
#include "kube32/formats/crc32.hpp"
#include "kube32/formats/sha256.hpp"
#include "kube32/formats/utf8.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_backup.hpp"
#include "kube32/generated/messages_roles.hpp"
#include "kube32/generated/names.hpp"

#include <algorithm>
#include <charconv>

namespace kube32::node {

namespace {

constexpr std::string_view prefix = "K32_CMD:";
constexpr std::string_view line_end = "\r\n";
constexpr std::string_view restart = "REBOOT";
constexpr std::string_view forced_restart = "REBOOT:force";
constexpr std::string_view get_kubeconfig = "KUBECONFIG";
constexpr std::string_view checked_setting = "SET";
constexpr size_t checksum_digits = 8;

// What was typed, with "?" for what would control a terminal.
std::string printable(std::string_view raw) {
    std::string shown(raw);
    const bool is_text = is_utf8(raw);
    std::replace_if(
        shown.begin(), shown.end(),
        [is_text](char c) { return uint8_t(c) < 0x20 || c == 0x7F || (!is_text && uint8_t(c) >= 0x80); },
        '?');
    return shown;
}

std::string_view trimmed(std::string_view text) {
    constexpr std::string_view blank = " \t\r\n";
    const size_t begin = std::min(text.find_first_not_of(blank), text.size());
    text.remove_prefix(begin);
    return text.substr(0, text.find_last_not_of(blank) + 1);
}

std::string too_long() {
    return words(text::console::too_long, static_cast<unsigned long long>(limits::console_line_bytes));
}

bool only_asks(std::string_view command) {
    const auto end = std::end(kubelet::console_commands);
    return std::find(std::begin(kubelet::console_commands), end, command) != end;
}

std::string all_commands() {
    std::string known;
    const auto add = [&known](std::string_view name) {
        known += known.empty() ? "" : ", ";
        known += prefix;
        known += name;
    };
    for (const std::string_view name : kubelet::console_commands) {
        add(name);
    }
    for (const Setting &setting : settings) {
        add(std::string(setting.command) + ":" + std::string(setting.value));
    }
    add("TIME:<Unix seconds>");
    add("SET:<CRC-32>:<setting>");
    add(get_kubeconfig);
    add("KEY:<text>");
    add("SELFTEST");
    add("LEASE:<value>");
    add(restart);
    return known;
}

std::string fact_lines(std::string_view command, const kubelet::Facts &facts) {
    std::string lines;
    for (const auto &[fact, value] : facts) {
        lines += words(text::console::fact, command, fact, printable(value)); // an SSID may hold any byte
        lines += line_end;
    }
    return lines;
}

Error set_time(Machine &machine, std::string_view digits) {
    uint32_t seconds = 0;
    const char *end = digits.data() + digits.size();
    if (std::from_chars(digits.data(), end, seconds).ptr != end || seconds < limits::wall_clock_min_s) {
        return Error::of(ErrorKind::argument, text::roles::bad_time);
    }
    machine.set_clock(seconds);
    return {};
}

bool can_store(std::string_view command) {
    return is_setting(command) || command == "TIME";
}

// The setting of "<CRC-32>:<setting>". Empty unless it matches the checksum.
std::string_view intact_setting(std::string_view request) {
    if (request.find(':') != checksum_digits) {
        return {};
    }
    const std::string_view setting = request.substr(checksum_digits + 1);
    const char *end = request.data() + checksum_digits;
    uint32_t checksum = 0;
    const bool is_number = std::from_chars(request.data(), end, checksum, 16).ptr == end;
    return is_number && checksum == crc32(as_bytes(setting)) ? setting : std::string_view();
}

// A setting's value is not repeated, because it may be a password.
std::string outcome(std::string_view command, const Error &error) {
    return error ? words(text::console::refused, command, error.text()) : words(text::console::ok, command);
}

} // namespace

Commands::Commands(Machine &machine)
    : machine_(machine), improv_(machine, *this), state_(text::board::starting.text) {}

void Commands::note_hardware(hardware::Board *board) {
    hardware_ = board;
    begin_stored_test(machine_, *board);
}

std::string Commands::state() const {
    const Network *network = machine_.network();
    const bool is_offline = network != nullptr && network->has_failed();
    return restarts_ ? words(text::board::restarting) : is_offline ? network->problem() : state_;
}

std::string_view Commands::reason() const {
    const Network *network = machine_.network();
    const bool is_offline = network != nullptr && network->has_failed();
    return restarts_ ? names::console_restarting : is_offline ? names::console_waiting : reason_;
}

kubelet::Facts Commands::state_facts() const {
    const std::string_view problem = is_ready() && kubelet_ != nullptr ? kubelet_->lease_problem() : "";
    if (!problem.empty()) { // it was removed from its cluster, or the control plane is unreachable
        return {{"state", words(text::backup::lease_failed, name_, problem)},
                {"reason", std::string(names::console_waiting)}};
    }
    return {{"state", state()}, {"reason", std::string(reason())}};
}

std::string Commands::facts_of(std::string_view command) const {
    kubelet::Facts facts = kubelet_ != nullptr ? kubelet_->facts(command) : kubelet::Facts();
    if (command == "STORE" && control_plane_ != nullptr) {
        facts = control_plane_->store_facts();
    }
    if (command == "STATUS") {
        if (kubelet_ == nullptr) {
            facts = {{"node", name_}, {"role", ""}, {"version", std::string(names::version)}};
        }
        for (auto &[name, value] : facts) {
            if (name == "role") {
                value = is_control_plane() ? control_plane_role : worker_role;
            }
        }
        const Network *network = machine_.network();
        for (auto &fact : state_facts()) {
            facts.push_back(std::move(fact));
        }
        facts.emplace_back("settings", "checked");
        if (network != nullptr) {
            facts.emplace_back("networkState", Network::name_of(network->state()));
        }
        if (std::string crash = last_crash(machine_); !crash.empty()) {
            facts.emplace_back("lastCrash", std::move(crash));
        }
    }
    for (auto &fact : usb_link_facts(command)) {
        facts.push_back(std::move(fact));
    }
    for (auto &fact : machine_.facts(command)) {
        facts.push_back(std::move(fact));
    }
    return fact_lines(command, facts);
}

// While a change waits for the restart, this is still the running role.
bool Commands::is_control_plane() const {
    return control_plane_ != nullptr || (kubelet_ == nullptr && wants_control_plane(machine_));
}

std::string Commands::kubeconfig() const {
    kubelet::Facts facts = control_plane_ != nullptr ? control_plane_->kubeconfig_facts() : kubelet::Facts();
    if (facts.empty()) {
        return words(text::console::refused, get_kubeconfig,
                     is_control_plane() ? words(text::roles::not_serving, printable(state_))
                                        : words(text::roles::is_worker));
    }
    facts.emplace_back("node", name_);
    Sha256 hash;
    for (const auto &[name, value] : facts) {
        hash.update(as_bytes(name + "=" + value + "\n"));
    }
    facts.emplace_back("sha256", hex(hash.finish().value_or(Digest{})));
    return fact_lines(get_kubeconfig, facts) + words(text::console::ok, get_kubeconfig);
}

std::string Commands::greeting() const {
    return words(text::console::boot, name_, names::version) + std::string(line_end);
}

Error Commands::store(std::string_view command, std::string_view value) {
    if (command == "ROLE" && is_on_trial_ && (value == control_plane_role) != wants_control_plane(machine_)) {
        return Error::of(ErrorKind::argument, text::roles::on_trial);
    }
    return command == "TIME" ? set_time(machine_, value) : keep_setting(machine_, command, value);
}

std::string Commands::store_checked(std::string_view request) {
    const std::string_view setting = intact_setting(request);
    const size_t colon = setting.find(':');
    const std::string_view name = setting.substr(0, colon);
    if (colon == setting.npos || !can_store(name)) {
        return outcome(checked_setting, Error::of(ErrorKind::argument, text::roles::damaged));
    }
    return outcome("SET:" + std::string(name), store(name, setting.substr(colon + 1)));
}

std::string Commands::answer(std::string_view line) {
    const std::string_view asked = trimmed(line);
    if (asked.empty()) {
        return {};
    }
    if (line.size() > limits::console_line_bytes) {
        return too_long();
    }
    if (asked.substr(0, prefix.size()) != prefix) {
        return words(text::console::no_command, all_commands());
    }
    const std::string_view command = asked.substr(prefix.size());
    if (only_asks(command)) {
        return facts_of(command) + words(text::console::ok, command);
    }
    if (command == get_kubeconfig) {
        return kubeconfig();
    }
    if (command == restart && kubelet_ != nullptr) {
        if (const std::string cause = kubelet_->unsavable(); !cause.empty()) {
            return words(text::console::refused, restart,
                         cause + ", or send K32_CMD:REBOOT:force (pods may lose state)");
        }
    }
    if (command == restart || command == forced_restart) {
        want_restart();
        return words(text::console::ok, restart);
    }
    const size_t colon = command.find(':');
    const std::string_view name = command.substr(0, colon);
    // Up to the end of the line: a password may end with a blank.
    const std::string_view value = line.substr(size_t(command.data() - line.data()) + colon + 1);
    if (name == checked_setting) {
        return store_checked(value);
    }
    if (colon != command.npos && can_store(name)) {
        return outcome(name, store(name, value));
    }
    const bool is_lease = name == "LEASE" && colon != command.npos;
    if (is_lease || name == (colon == command.npos ? "SELFTEST" : "KEY")) {
        kubelet::Facts report;
        const Error error = is_lease ? lease_command(hardware_, value, report)
                                     : hardware_command(hardware_, name, value, report);
        return error ? words(text::console::refused, name, error.text())
                     : fact_lines(name, report) + words(text::console::ok, name);
    }
    return words(text::console::unknown, printable(name), all_commands());
}

// The computer sends whole lines between frames. So text without a line end before a frame's mark is damaged,
// and must not become part of a command.
bool ConsoleLines::is_text(char byte) {
    if (port_ == nullptr || port_->feed(uint8_t(byte)) == net::FrameDecoder::Byte::text) {
        return true;
    }
    pending_.clear();
    is_skipping_ = false;
    return false;
}

std::string ConsoleLines::feed(std::string_view data) {
    std::string answers;
    const auto say = [&answers](const std::string &text) {
        answers += text;
        answers += text.empty() ? std::string_view() : line_end;
    };
    for (const char c : data) {
        if (improv::begins(pending_)) {
            pending_ += c;
            if (improv::is_whole(pending_)) {
                answers += commands_.improv().answer(pending_);
                pending_.clear();
            }
            continue;
        }
        if (!is_text(c)) {
            continue;
        }
        if (c != '\r' && c != '\n') {
            if (!is_skipping_) {
                pending_ += c;
            }
            if (pending_.size() > limits::console_line_bytes) {
                if (port_ == nullptr) { // else it may be the tail of a frame
                    say(too_long());
                }
                pending_.clear();
                is_skipping_ = true;
            }
            continue;
        }
        if (!is_skipping_) {
            say(commands_.answer(pending_));
        } else if (port_ != nullptr) {
            say(too_long());
        }
        pending_.clear();
        is_skipping_ = false;
    }
    return answers;
}

} // namespace kube32::node
