// Definitions, faults and registers.
#include "i2c_parts.hpp"

#include "kube32/base/words.hpp"
#include "kube32/formats/sha256.hpp"
#include "kube32/generated/messages_hardware.hpp"
#include "kube32/json/packed.hpp"
#include "kube32/platform/heap.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdio>

namespace kube32::hardware::models {

namespace {

constexpr uint8_t bme_status = 0x1D, bme_gas = 0x2C, bme_ctrl_gas = 0x71, bme_ctrl_meas = 0x74,
                  bme_reset = 0xE0;
constexpr uint8_t scale_raw = 0x00, scale_grams = 0x10, scale_led = 0x30, scale_gap = 0x40, scale_tare = 0x50,
                  scale_centigrams = 0x60, scale_address = 0xFF;
constexpr int64_t raw_when_empty = 1 << 23, raw_per_centigram = 4;

Error bad_part(std::string_view field) {
    return Error::of(ErrorKind::argument, text::hardware::bad_part, field);
}

Error no_part(std::string_view name) {
    return Error::of(ErrorKind::refused, text::hardware::no_input, "parts/" + std::string(name));
}

bool is_part_name(std::string_view name) {
    const auto is_plain = [](char c) { return std::isalnum(uint8_t(c)) != 0 || c == '-' || c == '_'; };
    return !name.empty() && name.size() <= 32 && std::all_of(name.begin(), name.end(), is_plain);
}

std::optional<std::vector<uint8_t>> from_hex(const std::string &digits) {
    if (digits.size() % 2 != 0 || digits.find_first_not_of("0123456789abcdefABCDEF") != digits.npos) {
        return std::nullopt;
    }
    std::vector<uint8_t> bytes;
    for (size_t i = 0; i < digits.size(); i += 2) {
        bytes.push_back(uint8_t(parse_number("0x" + digits.substr(i, 2))));
    }
    return bytes;
}

std::optional<Tag> tag_of(JsonView given) {
    const std::optional<std::vector<uint8_t>> uid = from_hex(given.text());
    const bool is_uid = uid && (uid->size() == 4 || uid->size() == 7 || uid->size() == 10);
    return given.is("none")                          ? std::optional(Tag())
           : is_uid && given.json().starts_with('"') ? std::optional(Tag(*uid))
                                                     : std::nullopt;
}

// NaN, which fails every comparison, unless it is a number of moderate size.
double real_of(JsonView value) {
    const std::string written = value.json();
    char *end = nullptr;
    const double number = std::strtod(written.c_str(), &end);
    return end != written.c_str() && std::abs(number) <= 1e9 ? number : NAN;
}

int64_t place_of(JsonView definition) {
    return definition[definition["pin"] ? "pin" : "address"].number(-1);
}

std::string real_text(double value) {
    std::array<char, 32> digits{};
    std::snprintf(digits.data(), digits.size(), "%.12g", value);
    return digits.data();
}

} // namespace

void Parts::Part::power_on() {
    sensor = make_i2c_sensor(model, registers);
    wire_sensor = make_wire_sensor(model, registers[0]);
}

void Parts::Part::store_values() {
    for (const auto &[name, each] : values) {
        const auto raw = int64_t(std::floor(each.value * each.scale + each.offset + 0.5));
        for (int64_t i = 0; i < each.bytes; i++) {
            registers[size_t(each.first + i)] = uint8_t(raw >> 8 * (each.bytes - 1 - i));
        }
    }
}

// It measures once when forced mode is set, and then sleeps again.
void Parts::Part::write_bme688(uint8_t target, uint8_t value) {
    if (target == bme_reset && value == 0xB6) {
        std::fill_n(registers.begin(), 0x76, 0);
    } else if (target == bme_ctrl_meas && (value & 3) == 1) {
        store_values();
        registers[target] = value & 0xFC;
        registers[bme_status] = 0x80;
        registers[bme_gas] = 0x80; // with range 10: 62.5 kOhm
        registers[bme_gas + 1] = (registers[bme_ctrl_gas] & 0x20) != 0 ? 0x3A : 0x0A;
    } else if (target >= 0x50 && target <= 0x75) {
        registers[target] = value;
    }
}

// A scale's table holds the load, from which the unit computes its readings.
int64_t Parts::Part::scale_load() const {
    uint32_t load = 0;
    for (size_t i = 0; i < 4; i++) {
        load = load << 8 | registers[scale_centigrams + i];
    }
    return int32_t(load);
}

void Parts::Part::write_scale(size_t target, uint8_t value) {
    if (target == scale_tare && value == 1) {
        tare = scale_load();
    }
    for (auto &[name, each] : values) {
        if (target >= scale_led && target < scale_led + 3 && size_t(each.first) == target) {
            each.value = value;
        }
    }
    store_values();
}

std::array<uint8_t, 256> Parts::Part::scale_registers() const {
    std::array<uint8_t, 256> shown = registers;
    const int64_t load = scale_load();
    store_le<uint32_t>(&shown[scale_raw], uint32_t(raw_when_empty + load * raw_per_centigram));
    store_le<uint32_t>(&shown[scale_grams], std::bit_cast<uint32_t>(float(double(load - tare) / 100)));
    store_le<uint32_t>(&shown[scale_gap], std::bit_cast<uint32_t>(float(raw_per_centigram * 100)));
    store_le<uint32_t>(&shown[scale_centigrams], uint32_t(load - tare));
    shown[scale_address] = uint8_t(address);
    return shown;
}

// All bytes of an access to a reader belong to one register.
void Parts::Part::read(MutableBytes in) {
    const std::array<uint8_t, 256> shown = model == "miniscale" ? scale_registers() : registers;
    for (uint8_t &byte : in) {
        byte = model == "pca9548a"  ? pointer
               : model == "mfrc522" ? reader.read(pointer & 0x3F)
                                    : shown[pointer++];
    }
}

void Parts::Part::write(Bytes out) {
    for (size_t i = 0; i < out.size(); i++) {
        if (i == 0 || model == "pca9548a" || (model == "bme688" && i % 2 == 0)) {
            pointer = out[i];
        } else if (model == "bme688") {
            write_bme688(pointer, out[i]);
        } else if (model == "miniscale") {
            write_scale(pointer + i - 1, out[i]);
        } else if (model == "mfrc522") {
            reader.write(pointer & 0x3F, out[i]);
        } else {
            registers[pointer++] = out[i];
        }
    }
}

int32_t Parts::transfer(uint8_t address, Bytes out, MutableBytes in) {
    if (const auto peer = peers.find(address); peer != peers.end()) {
        const heap::OffBoard machine;
        return peer->second.transfer(out, in) ? 0 : abi::K32_ERR_NODEV;
    }
    Bits channels = 0;
    for (const auto &[name, part] : parts_) {
        channels |= part.model == "pca9548a" && part.state != "absent" ? part.pointer : 0;
    }
    Part *found = nullptr;
    uint32_t responders = 0;
    for (auto &[name, part] : parts_) {
        if (part.state == "absent" || part.pin >= 0 ||
            (part.channel >= 0 && !contains(channels, uint32_t(part.channel)))) {
            continue;
        }
        if (part.state == "stuck" || (part.state == "slow" && part.address == address)) {
            return abi::K32_ERR_TIMEOUT;
        }
        if (part.address == address) {
            found = &part;
            responders++;
        }
    }
    if (responders != 1) {
        return responders == 0 ? abi::K32_ERR_NODEV : abi::K32_ERR_IO;
    }
    if (found->sensor) {
        return found->sensor->transfer(found->values, out, in);
    }
    found->write(out);
    found->read(in);
    return 0;
}

std::vector<WireSensor *> Parts::access_pin(uint32_t pin) {
    std::vector<WireSensor *> found;
    for (auto &[name, part] : parts_) {
        if (part.pin == pin && part.state == "ok" && part.wire_sensor->begin_access(part.values)) {
            found.push_back(part.wire_sensor.get());
        }
    }
    return found;
}

bool Parts::holds_low(uint32_t pin) const {
    return std::ranges::any_of(
        parts_, [pin](const auto &each) { return each.second.pin == pin && each.second.state == "stuck"; });
}

Error Parts::define(std::string_view name, JsonView definition, int64_t place, int64_t channel) {
    Part part;
    part.model = definition["model"].text();
    const bool has_pin = WordList("dht11 dht22 ds18b20 hx711").has(part.model);
    (has_pin ? part.pin : part.address) = place;
    part.channel = channel;
    const std::optional<std::vector<uint8_t>> table = from_hex(definition["registers"].text("?"));
    constexpr WordList known = "registers pca9548a bme688 miniscale mfrc522 aht20 bh1750 bme280 bmp280 scd4x "
                               "sh1106 sht3x sht4x ssd1306";
    const char *fault = !is_part_name(name)                            ? "name"
                        : !has_pin && !known.has(part.model)           ? "model"
                        : has_pin && (place < 0 || place >= pin_count) ? "pin"
                        : !has_pin && (place < 0x08 || place > 0x77)   ? "address must be 0x08 to 0x77"
                        : channel < -1 || channel > (has_pin || part.model == "pca9548a" ? -1 : 7) ? "channel"
                        : !table || table->size() > part.registers.size() ? "registers"
                                                                          : nullptr;
    if (fault != nullptr) {
        return bad_part(fault);
    }
    std::copy(table->begin(), table->end(), part.registers.begin());
    for (const JsonView given : definition["values"]) {
        const Value value{given["register"].number(-1), given["bytes"].number(), real_of(given["scale"]),
                          real_of(given["offset"]),     real_of(given["min"]),   real_of(given["max"]),
                          real_of(given["value"])};
        if (!is_part_name(given.name()) || value.bytes < 1 || value.bytes > 4 || value.first < 0 ||
            value.first > 256 - value.bytes || std::isnan(value.scale + value.offset) ||
            !(value.least <= value.value && value.value <= value.most)) {
            return bad_part("values." + given.name());
        }
        part.values[given.name()] = value;
    }
    if (has_pin && !contains(free_pins_, uint32_t(place))) {
        return Error::of(ErrorKind::argument, text::hardware::no_pin, place);
    }
    Bits serials = 0;
    for (const auto &[other_name, other] : parts_) {
        if (other_name != name && other.address == part.address && other.channel == channel &&
            other.pin == part.pin) {
            if (part.model == "ds18b20" && other.model == part.model) {
                serials |= bit(other.registers[0]);
                continue;
            }
            return has_pin ? Error::of(ErrorKind::conflict, text::hardware::pin_taken, other_name)
                           : Error::of(ErrorKind::conflict, text::hardware::address_taken, other_name);
        }
    }
    if (parts_.size() == part_count && !parts_.contains(name)) {
        return Error::of(ErrorKind::conflict, text::hardware::many_parts, part_count);
    }
    if (part.model == "ds18b20") { // its first register distinguishes its ROM from the others on the pin
        part.registers[0] = uint8_t(std::countr_one(serials));
    }
    part.power_on();
    return change(parts_[std::string(name)] = std::move(part), {});
}

Error Parts::change(Part &part, JsonView changes) {
    Part changed = part;
    for (const JsonView given : changes) {
        const auto found = changed.values.find(given.name());
        if (given.name() == "state") {
            changed.state = given.text();
            if (!WordList("ok absent slow stuck").has(changed.state)) {
                return Error::of(ErrorKind::argument, text::hardware::bad_input, "state",
                                 "ok, absent, slow or stuck");
            }
        } else if (given.name() == "tag" && changed.model == "mfrc522") {
            const std::optional<Tag> tag = tag_of(given);
            if (!tag) {
                return Error::of(ErrorKind::argument, text::hardware::bad_input, "tag",
                                 words(text::hardware::tag_rule));
            }
            changed.reader.tag = *tag;
        } else if (found == changed.values.end()) {
            return Error::of(ErrorKind::argument, text::hardware::no_value, given.name());
        } else if (Value &value = found->second;
                   real_of(given) >= value.least && real_of(given) <= value.most) {
            value.value = real_of(given);
        } else {
            return Error::of(ErrorKind::argument, text::hardware::bad_input, given.name(),
                             real_text(value.least) + " to " + real_text(value.most));
        }
    }
    if (part.state == "absent") {
        changed.power_on();
    }
    if (changed.model != "bme688" && !changed.sensor && !changed.wire_sensor) {
        changed.store_values();
    }
    part = std::move(changed);
    return {};
}

Error Parts::put(std::string_view name, std::string_view json) {
    PackedJson parsed;
    if (PackedJson::parse(json, parsed) || !parsed.root().is_object()) {
        return bad_part("expected a map");
    }
    const JsonView body = parsed.root();
    if (body["address"]) {
        return define(name, body, place_of(body), body["channel"].number(-1));
    }
    const auto found = parts_.find(name);
    return found == parts_.end() ? no_part(name) : change(found->second, body);
}

Error Parts::remove(std::string_view name) {
    return parts_.erase(std::string(name)) == 0 ? no_part(name) : Error();
}

Error Parts::add_listed(std::string_view option) {
    std::map<std::string_view, int> counts;
    while (!option.empty()) {
        const std::string_view entry = consume_until(option, ',');
        std::string_view channel = entry;
        std::string_view address = consume_until(channel, '@');
        const std::string_view kind = consume_until(address, ':');
        std::string known;
        std::string_view source;
        for (const PartDefinition &part : part_definitions) {
            known.append(known.empty() ? "" : ", ").append(part.name);
            source = part.name == kind ? part.json : source;
        }
        PackedJson parsed;
        if (PackedJson::parse(source, parsed) || (!channel.empty() && parse_number(channel) < 0)) {
            return Error::of(ErrorKind::argument, text::hardware::bad_parts, entry, known);
        }
        const JsonView definition = parsed.root();
        const int count = ++counts[kind];
        if (Error error = define(std::string(kind) + (count == 1 ? "" : "-" + decimal(count)), definition,
                                 address.empty() ? place_of(definition) : parse_number(address),
                                 parse_number(channel))) {
            return error;
        }
        default_scan = definition["pin"] ? default_scan : "true";
    }
    const auto mux = parts_.find("pahub");
    if (mux != parts_.end() && mux->second.address >= i2c_device_rules[2].least) {
        const uint8_t address[] = {uint8_t(mux->second.address)};
        default_scan = "0x" + hex(address);
    }
    return {};
}

void Parts::describe(JsonText &state) const {
    state.begin("parts");
    for (const auto &[name, part] : parts_) {
        state.begin(name);
        if (part.pin >= 0) {
            put_number(state, "pin", part.pin);
        } else {
            put_number(state, "address", part.address);
            put_number(state, "channel", part.channel);
        }
        state.put("state", part.state);
        if (part.model == "mfrc522") {
            state.put("tag", part.reader.tag.uid().empty() ? "none" : hex(part.reader.tag.uid()));
        }
        if (part.sensor) {
            part.sensor->describe(part.values, part.state != "absent", state);
        }
        state.begin("values");
        for (const auto &[key, value] : part.values) {
            state.begin(key);
            for (const auto &[field, number] :
                 {std::pair("value", value.value), {"min", value.least}, {"max", value.most}}) {
                state.json.name(field);
                state.json.text(real_text(number));
            }
            state.json.end_object();
        }
        state.json.end_object();
        state.json.end_object();
    }
    state.json.end_object();
}

} // namespace kube32::hardware::models
