// I2C discovery: turns the addresses that answer on bus 0 into Node labels. As in hardware/discovery.py.
#include "drivers.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/base/node_log.hpp"
#include "kube32/base/words.hpp"
#include "kube32/formats/sha256.hpp"
#include "kube32/generated/messages_hardware.hpp"
#include "kube32/hardware/simulation.hpp"
#include "kube32/platform/files.hpp"

namespace kube32::hardware {

namespace {

constexpr uint32_t mux_channels = 8;
constexpr SettingRule mux_rule = i2c_device_rules[2];

std::string hex_byte(uint32_t value) {
    const uint8_t byte[] = {uint8_t(value)};
    return hex(byte);
}

// A segment is the bus itself (0), or one channel of one multiplexer.
constexpr uint32_t segment_count = 1 + uint32_t(mux_rule.most - mux_rule.least + 1) * mux_channels;
constexpr uint8_t no_segment = 0xFF;

I2cDevice route_to(uint32_t segment) {
    return segment == 0 ? I2cDevice{0, 0, -1, -1}
                        : I2cDevice{0, 0, int8_t(uint32_t(mux_rule.least) + (segment - 1) / mux_channels),
                                    int8_t((segment - 1) % mux_channels)};
}

std::string label_value(uint32_t segment) {
    const I2cDevice route = route_to(segment);
    return segment == 0 ? "bus-0"
                        : "bus-0.mux-" + hex_byte(uint32_t(route.mux)) + "." + decimal(route.channel);
}

// The multiplexers to scan behind, or nothing if the bus must not be scanned. Only those that a pod or the
// owner named: selecting a channel is a write, and sensors have the same addresses.
std::optional<I2cAddresses> scan_plan(Drivers &drivers, const std::string &setting) {
    I2cAddresses muxes;
    const int32_t named = setting.starts_with("0x") && setting.size() == 4 ? parse_number(setting) : -1;
    if (named >= mux_rule.least && named <= mux_rule.most) {
        muxes[size_t(named)] = true;
    } else if (!setting.empty() && setting != "true") {
        if (setting != "false" && !std::exchange(drivers.has_reported_scan_setting, true)) {
            node_log::print(words(text::hardware::bad_scan_setting, label_i2c_scan));
        }
        return std::nullopt;
    }
    bool is_wanted = !setting.empty();
    for (const Holding &holding : drivers.holdings) {
        if (holding.device && holding.device->bus == 0) {
            is_wanted = true;
            if (holding.device->mux >= 0) {
                muxes[size_t(holding.device->mux)] = true;
            }
        }
    }
    return is_wanted ? std::optional(muxes) : std::nullopt;
}

// `segments` has, by address, the first one on which it answered. A busy part may miss one probe, so a label
// is removed at the second miss. The label of an address that a pod holds stays as it is: with a loose
// contact, it would wear the flash.
std::string label_patch(JsonView labels, Bytes segments, Drivers &drivers) {
    I2cAddresses &missed = drivers.missed_addresses, held;
    for (const Holding &holding : drivers.holdings) {
        if (holding.device && holding.device->bus == 0) {
            held[size_t(holding.device->address)] = true;
        }
    }
    I2cAddresses labeled;
    for (const JsonView label : labels) {
        const std::string name = label.name();
        if (name.starts_with(label_i2c_prefix)) {
            const unsigned long address = std::strtoul(&name[label_i2c_prefix.size()], nullptr, 16);
            labeled[address % labeled.size()] = true;
        }
    }
    std::string changes;
    for (uint32_t address = first_i2c_address; address <= last_i2c_address; address++) {
        if (segments[address] == no_segment && !labeled[address]) {
            missed[address] = false;
            continue;
        }
        const std::string name = std::string(label_i2c_prefix) + hex_byte(address);
        const std::string before = labels[name].text();
        const bool is_missing = segments[address] == no_segment && before.starts_with(label_value(0));
        const bool was_missing = missed[address];
        missed[address] = is_missing;
        if (held[address] && !before.empty()) {
            continue;
        }
        if (is_missing && was_missing) {
            changes += ",\"" + name + "\":null";
        } else if (segments[address] != no_segment && before != label_value(segments[address])) {
            changes += ",\"" + name + "\":\"" + label_value(segments[address]) + "\"";
        }
    }
    return changes.empty() ? changes : R"({"metadata":{"labels":{)" + changes.substr(1) + "}}}";
}

} // namespace

async::Task<void> Board::wait_for_scan() {
    co_await drivers_->scanning.take();
}

// The scan holds the bus like a pod with a grant by address, for an address that no pod can have.
async::Task<std::string> Board::discover(JsonView labels) {
    Drivers &drivers = *drivers_;
    const async::Turn::Taken turn = co_await drivers.scanning.take();
    const std::string_view fallback = drivers.simulation != nullptr ? drivers.simulation->default_scan() : "";
    const std::optional<I2cAddresses> muxes = scan_plan(drivers, labels[label_i2c_scan].text(fallback));
    Request request;
    request.device = route_to(0);
    std::unique_ptr<Claim> bus;
    if (!muxes || !memory::has_room(memory::Work::keeps, 0) || drivers.claim(request, 0, bus)) {
        co_return std::string();
    }
    std::array<uint8_t, last_i2c_address + 1> segments;
    segments.fill(no_segment);
    bool is_complete = true;
    for (uint32_t segment = 0; segment < segment_count && is_complete; segment++) {
        const I2cDevice route = route_to(segment);
        if (segment != 0 && !((*muxes)[size_t(route.mux)] && segments[size_t(route.mux)] == 0)) {
            continue;
        }
        I2cAddresses found;
        is_complete = co_await drivers.i2c.scan(route, bus->allocation().settings[0], found);
        for (size_t address = 0; address < segments.size(); address++) {
            if (found[address] && segments[address] == no_segment) {
                segments[address] = uint8_t(segment);
            }
        }
    }
    co_await drivers.seam.slow->wait_idle(); // so that the pins are free before a waiting pod claims them
    co_return is_complete ? label_patch(labels, segments, drivers) : std::string();
}

} // namespace kube32::hardware
