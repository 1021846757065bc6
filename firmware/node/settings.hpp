// What a board is told on its console, and keeps: its name, its Wi-Fi, its control plane.
#pragma once

#include "machine.hpp"
#include "techniques.hpp"
#include "test_commands.hpp"

namespace kube32::node {

// A command that keeps a text, `K32_CMD:NAME:board-7`, and the name under which the public Kube32's boards
// have it in their flash as well.
struct Setting {
    std::string_view command;
    std::string_view value; // what is wanted, for people
    std::string_view name;
};
inline constexpr Setting settings[] = {
    {"WIFI", "<network>:<password>", "wifi_ssid"},
    {"WIFIHEX", "<network in hex>:<password in hex>", "wifi_ssid"},
    {"NAME", "<name>", "name"},
    {"API", "<url>", "api"},
    {"TOKEN", "<token>", "token"},
    {"ROLE", "<worker|control-plane>", "role"},
    {"BOARD", "<board>", "board"},
    {"PLAIN", "<port>", "plain"},
    {"BUDGET", "<size>", "budget"},
    {"DISABLE", "<techniques>", disable_setting},
    {"ADDRESS", "<ip>:<port>", "node_ip"},
    {"LINK", "<usb>", "link"},
    {"TEST", "<pins>", test_setting},
};
inline constexpr std::string_view wifi_password = "wifi_pass";

bool is_setting(std::string_view command);
// Checks a value and keeps it; an empty one is forgotten. The role must not be empty.
Error keep_setting(Machine &machine, std::string_view command, std::string_view value);

// The node's name: the one that was set, or that of `options`.
std::string name_of(const Machine &machine, const Options &options);

// Nothing unless the text is pairs of hex digits.
std::optional<std::string> decode_hex(std::string_view digits);

WifiCredentials stored_wifi(const Machine &machine);
bool is_valid(const WifiCredentials &wifi);
// Stores both values or neither, and connects with them. An open network has no password. A node on the USB
// link leaves it at the next boot.
Error keep_network(Machine &machine, const WifiCredentials &wifi);

// Of a control plane's plaintext listener.
std::optional<uint16_t> plain_port(const Machine &machine);
// The least pod budget of a control plane's own node, in bytes.
std::optional<uint64_t> pod_budget(const Machine &machine);
// The node's name and advertised address, which both roles have.
void read_identity(const Machine &machine, Options &into);

// What the settings say. Error of kind argument: what is missing or wrong, and the command that mends it.
Error read_settings(const Machine &machine, Options &into);

} // namespace kube32::node
