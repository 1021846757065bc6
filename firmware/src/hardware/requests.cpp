// Reads resources, capabilities and annotations.
#include "kube32/hardware/requests.hpp"

#include "kube32/base/words.hpp"
#include "kube32/client/api.hpp"
#include "kube32/generated/messages_hardware.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/wasm/grants.hpp"

#include <algorithm>
#include <vector>

namespace kube32::hardware {

namespace {

constexpr std::string_view counted_names[] = {"gpio", "adc", "i2c", "uart", "rmt-tx"};

struct NamedResource {
    std::string_view prefix;
    Bits Request::*set;
    uint8_t first, count;
};
constexpr NamedResource named_resources[] = {{"gpio-input-", &Request::inputs, 0, pin_count},
                                             {"gpio-", &Request::outputs, 0, pin_count},
                                             {"adc1-channel-", &Request::channels, 0, adc_channels},
                                             {"i2c-bus-", &Request::buses, 0, i2c_buses},
                                             {"uart-", &Request::buses, first_uart, uart_ports}};

// What follows esp32.io/ or esp.io/; empty for other resources.
std::string_view chip_resource(std::string_view name) {
    const std::string_view domain = consume_until(name, '/');
    return domain == "esp32.io" || domain == "esp.io" ? name : std::string_view();
}

size_t counted_kind(std::string_view suffix) {
    return size_t(std::find(std::begin(counted_names), std::end(counted_names), suffix) - counted_names);
}

const NamedResource *named_resource(std::string_view suffix) {
    for (const NamedResource &resource : named_resources) {
        if (suffix.starts_with(resource.prefix)) {
            return &resource;
        }
    }
    return nullptr;
}

void reject(Request &request, std::string why) {
    if (request.error.empty()) {
        request.error = std::move(why);
    }
}

void add_device(Request &request, abi::Grant grant) {
    if (std::ranges::count(shared_devices, grant) + std::ranges::count(families, grant) != 0) {
        request.devices |= bit(uint32_t(grant));
    }
}

void add_container(Request &request, JsonView container, bool is_init) {
    for (const JsonView capability : container["securityContext"]["capabilities"]["add"]) {
        add_device(request, wasm::grant_for(abi::GrantSource::capabilities, capability.text()));
    }
    Request::Counts counted{};
    const JsonView requests = container["resources"]["requests"];
    std::vector<JsonView> entries;
    for (const JsonView entry : requests) {
        entries.push_back(entry);
    }
    for (const JsonView entry : container["resources"]["limits"]) {
        if (!requests[entry.name()]) { // a template's limits become its pods' requests
            entries.push_back(entry);
        }
    }
    for (const JsonView entry : entries) {
        const std::string name = entry.name();
        const uint64_t amount = client::quantity(entry.text()).value_or(0);
        if (amount == 0) {
            continue;
        }
        add_device(request, wasm::grant_for(abi::GrantSource::resources, name));
        const std::string_view suffix = chip_resource(name);
        if (const size_t kind = counted_kind(suffix); kind < counted.size()) {
            counted[kind] += uint16_t(std::min<uint64_t>(amount, pin_count + 1));
        } else if (const NamedResource *named = named_resource(suffix)) {
            const auto number = uint32_t(parse_number(suffix.substr(named->prefix.size())));
            if (number < named->count) {
                request.*named->set |= bit(named->first + number);
            } else {
                reject(request, words(text::hardware::bad_resource, name));
            }
        }
    }
    for (size_t kind = 0; kind < counted.size(); kind++) {
        uint16_t &total = request.counted[kind];
        total = is_init ? std::max(total, counted[kind]) : uint16_t(total + counted[kind]);
    }
}

// The fields of an annotation, in the order of `rules`. "mux=0x70:2" is short for "mux=0x70,channel=2".
std::array<int32_t, 6> read_fields(Request &request, JsonView annotations, std::string_view name,
                                   std::span<const SettingRule> rules) {
    std::array<int32_t, 6> found{};
    for (size_t i = 0; i < rules.size(); i++) {
        found[i] = rules[i].fallback;
    }
    std::string compact;
    for (const char c : annotations[name].text()) {
        compact += c == ':' ? ",channel=" : std::string_view(&c, uint8_t(c) > ' ');
    }
    for (std::string_view rest = compact; !rest.empty() && request.error.empty();) {
        const std::string_view entry = consume_until(rest, ',');
        std::string_view digits = entry;
        const std::string_view key = consume_until(digits, '=');
        const int32_t value = parse_number(digits);
        size_t i = 0;
        while (i < rules.size() && rules[i].name != key) {
            i++;
        }
        if (entry.empty()) {
            continue;
        }
        if (i == rules.size() || value < 0) {
            reject(request, words(text::hardware::bad_field, name, entry));
        } else if ((value < rules[i].least || value > rules[i].most) && !(key == "carrier" && value == 0)) {
            reject(request, words(text::hardware::bad_range, name, key, rules[i].least, rules[i].most));
        } else {
            found[i] = value;
        }
    }
    return found;
}

void add_settings(Request &request, JsonView annotations) {
    for (uint32_t bus = 0; bus < bus_count; bus++) {
        const bool is_uart = bus >= first_uart;
        if (contains(request.buses, bus) || request.counted[is_uart ? Request::uart : Request::i2c] != 0) {
            const auto values =
                read_fields(request, annotations, bus_annotation(bus),
                            is_uart ? std::span<const SettingRule>(uart_rules) : i2c_bus_rules);
            request.settings[bus] = {{int8_t(values[0]), int8_t(values[1])},
                                     uint32_t(values[2]),
                                     uint16_t(is_uart ? values[3] : 0)};
            if (values[is_uart ? 4 : 3] == 0) {
                if (request.settings[bus].has_pins()) {
                    reject(request, words(text::hardware::bad_field, bus_annotation(bus), "wired=0"));
                }
                request.settings[bus].pins.fill(BusSettings::unwired);
            }
        }
    }
    if (request.counted[Request::rmt_tx] != 0) {
        const auto values = read_fields(request, annotations, names::ann_rmt_tx, rmt_tx_rules);
        request.infrared = {int8_t(values[0]), uint8_t(values[1]), uint32_t(values[2])};
    }
    if (annotations[names::ann_i2c_device].text().empty()) {
        return;
    }
    const auto [bus, address, mux, channel, sda, scl] =
        read_fields(request, annotations, names::ann_i2c_device, i2c_device_rules);
    request.device = {int8_t(bus), int8_t(address), int8_t(mux), int8_t(channel), {int8_t(sda), int8_t(scl)}};
    if (address < 0 || (mux < 0) != (channel < 0) || (sda < 0) != (scl < 0)) {
        const char *missing = address < 0                  ? "addr"
                              : (mux < 0) != (channel < 0) ? (mux < 0 ? "mux" : "channel")
                              : sda < 0                    ? "sda"
                                                           : "scl";
        reject(request, words(text::hardware::missing_field, names::ann_i2c_device, missing));
    } else if (address == mux) {
        reject(request, words(text::hardware::bad_field, names::ann_i2c_device, "addr"));
    }
}

} // namespace

int32_t parse_number(std::string_view digits) {
    const bool is_hex = digits.starts_with("0x") || digits.starts_with("0X");
    digits.remove_prefix(is_hex ? 2 : 0);
    const bool is_plain =
        digits.find_first_not_of(is_hex ? "0123456789abcdefABCDEF" : "0123456789") == digits.npos;
    return is_plain && !digits.empty() && digits.size() <= 7
               ? int32_t(std::strtol(std::string(digits).c_str(), nullptr, is_hex ? 16 : 10))
               : -1;
}

std::string bus_annotation(uint32_t bus) {
    return bus < first_uart ? "kube32.io/i2c-bus-" + decimal(bus)
                            : "kube32.io/uart-" + decimal(bus - first_uart);
}

bool is_pin_resource(std::string_view name) {
    const std::string_view suffix = chip_resource(name);
    return counted_kind(suffix) < Request::counted_kinds || named_resource(suffix) != nullptr ||
           std::ranges::count(families, wasm::grant_for(abi::GrantSource::resources, name)) != 0;
}

bool Request::needs_pins() const {
    return (outputs | inputs | channels | buses) != 0 || counted != Counts() || device || !error.empty();
}

Request request_of(JsonView pod) {
    Request request;
    for (const bool is_init : {false, true}) {
        for (const JsonView container : pod["spec"][is_init ? "initContainers" : "containers"]) {
            add_container(request, container, is_init);
        }
    }
    const JsonView metadata = pod["metadata"];
    add_settings(request, metadata["annotations"]);
    if (!request.empty()) {
        request.owner = metadata["namespace"].text() + "/" + metadata["name"].text();
    }
    return request;
}

} // namespace kube32::hardware
