// Rules of Device.
#include "kinds.hpp"

#include "kube32/api/formats/devices.hpp"
#include "kube32/formats/quantity.hpp"
#include "kube32/formats/sha256.hpp"
#include "kube32/generated/abi.hpp"
#include "kube32/generated/api_devices.hpp"
#include "kube32/generated/messages_devices.hpp"

#include <algorithm>
#include <cctype>
#include <cstdlib>

namespace kube32::api {
namespace {

// Stores addresses and settings as strings, however YAML has read them.
void default_device(Value &device) {
    Value &spec = ensure_object(device, "spec");
    for (const char *path : {"i2c.address", "i2c.mux.address"}) {
        if (const int64_t address = spec.at(path).integer(-1); address == uint8_t(address)) {
            const uint8_t byte[] = {uint8_t(address)};
            spec.set_at(path, cat("0x", hex(byte)));
        }
    }
    for (Value &setting : spec.edit_each("config")) {
        if (setting.is_number() || setting.is_bool()) {
            setting = Value(setting.str());
        }
    }
    device.edit("status").set_default("phase", "Pending");
}

void check_driver(const Cursor &spec) {
    const Cursor name = spec["driver"], pins = spec["pins"];
    if (const Value driver = devices::built_in_of(*spec)) {
        const std::string unused = say(text::devices::not_used, *name);
        if (spec->has("i2c") && !driver["address"]) {
            spec["i2c"].forbidden(unused);
        }
        for (const Value &pin : driver["pins"]) {
            if (!pins->has(pin)) {
                pins.entry(pin.str()).required();
            }
        }
        for (const Member &pin : *pins) {
            if (!driver["pins"].contains(pin.key())) {
                pins.entry(pin.key()).forbidden(unused);
            }
        }
    } else if (spec->at("image")) {
        name.check_if_set(syntax::label);
    } else if (*name) {
        name.invalid(say(text::devices::unknown_driver, devices::driver_names));
    }
}

void check_i2c_address(const Cursor &part, std::string_view least) {
    const std::string_view address = part->str("address");
    if (*part && (address.size() != 4 || address < least || address > "0x77" ||
                  !contains("0123456789abcdefABCDEF", address.substr(3)))) {
        part["address"].invalid(say(text::devices::address, least));
    }
}

// Either field requires the other.
void check_pair(const Cursor &part, const char *first, const char *second) {
    if (part->has(first) != part->has(second)) {
        part[part->has(first) ? second : first].required();
    }
}

// The fields that no built-in driver uses.
void check_own_driver(const Cursor &spec) {
    for (const char *field : {"uart", "adc", "hardware", "inputs", "python"}) {
        if (spec->has(field) && !spec->at("image")) {
            spec[field].forbidden(say(text::devices::not_used, spec->at("driver")));
        }
    }
    check_pair(spec["uart"], "tx", "rx");
    const Cursor hardware = spec["hardware"];
    for (const Member &resource : *hardware) {
        hardware.entry(resource.key()).check(syntax::label, resource.key());
    }
    const Cursor inputs = spec["adc"];
    const Value usable = devices::built_in_drivers().at("analog.pin_range");
    for (const Member &pin : *inputs) {
        const Cursor entry = inputs.entry(pin.key());
        entry.check(syntax::config_key, pin.key());
        entry.check_between(int32_t(usable.item(0).integer()), int32_t(usable.item(1).integer()));
    }
}

void check_i2c(const Cursor &i2c) {
    check_i2c_address(i2c, "0x08");
    check_i2c_address(i2c["mux"], devices::first_mux_address);
    if (i2c->has("mux") && i2c->at("mux.address") == i2c->at("address")) {
        i2c["address"].invalid(text::devices::mux_address);
    }
    check_pair(i2c, "sda", "scl");
    if (i2c->has("sda") && i2c->at("sda") == i2c->at("scl")) {
        i2c["scl"].duplicate();
    }
}

bool check_reading_name(const Cursor &field, std::string_view name) {
    const bool is_valid =
        name.size() <= devices::calibration_name_bytes && !name.empty() &&
        std::ranges::all_of(name, [](char c) { return std::isalnum(uint8_t(c)) || c == '_'; });
    if (!is_valid) {
        field.invalid(name, say(text::devices::reading_name, devices::calibration_name_bytes));
    }
    return is_valid;
}

void check_points(const Cursor &points) {
    const auto point = [&](size_t index) { return Quantity::of(cat(points->item(index))); };
    if (points.exists() && (points->size() != 2 || point(0) == point(1))) {
        points.invalid(text::devices::points);
    }
}

void check_calibration(const Cursor &spec) {
    const Cursor all = spec["calibration"];
    const Value driver = devices::built_in_of(*spec);
    Value taken = driver["calibrates"];
    const std::string known = taken ? join(taken, ", ") : "nothing";
    for (const Member &reading : *all) {
        taken.push(reading.key());
    }
    for (const Member &reading : *all) {
        const Cursor entry = all.entry(reading.key()), name = entry["name"], unit = entry["unit"];
        if (driver && !driver["calibrates"].contains(reading.key())) {
            entry.forbidden(say(text::devices::readings, known));
        } else {
            check_reading_name(entry, reading.key());
        }
        check_pair(entry, "from", "to");
        check_points(entry["from"]);
        check_points(entry["to"]);
        check_points(entry["valid"]);
        check_pair(entry, "name", "unit");
        if (name.exists() && check_reading_name(name, name->str())) {
            name.check_unique(taken);
        }
        if (unit->str().size() > devices::calibration_unit_bytes ||
            std::ranges::any_of(unit->str(),
                                [](char c) { return uint8_t(c) < ' ' || c == '"' || c == '\\'; })) {
            unit.invalid(say(text::devices::unit, devices::calibration_unit_bytes));
        }
    }
}

void check_device_numbers(const Cursor &spec) {
    for (const Member &range : Value::wrap(devices::ranges)) {
        if (const Cursor field = spec[range.key()]; field.exists()) {
            field.check_between(int32_t(range.item(0).integer()), int32_t(range.item(1).integer()));
        }
    }
    const Cursor pins = spec["pins"], memory = spec["memory"];
    const Value usable = devices::built_in_drivers()[spec->at("driver")]["pin_range"];
    for (const Member &pin : *pins) {
        const Cursor entry = pins.entry(pin.key());
        entry.check(syntax::config_key, pin.key());
        entry.check_between(int32_t(usable.item(0).integer()),
                            usable ? int32_t(usable.item(1).integer()) : devices::pin_count - 1);
    }
    if (*memory && Quantity::of(memory->str()).to_int() <= 0) {
        memory.invalid(validation::greater_zero);
    }
}

void check_device(const Cursor &device, const Value &) {
    constexpr size_t name_chars = abi::topic_bytes - names::device_topic_prefix.size();
    if (count_chars(name_of(*device)) > name_chars) {
        device["metadata.name"].too_long(name_chars);
    }
    const Cursor spec = device["spec"], node = spec["nodeName"], selector = spec["nodeSelector"],
                 config = spec["config"];
    if (!*node == !*selector) {
        node.required(text::devices::placement);
    }
    node.check_if_set(syntax::subdomain);
    check_labels(selector);
    check_driver(spec);
    check_i2c(spec["i2c"].with(devices::i2c_of(*device)));
    check_device_numbers(spec);
    check_own_driver(spec);
    for (const Member &setting : *config) {
        const Cursor entry = config.entry(setting.key());
        entry.check(syntax::config_key, setting.key());
        if (!setting.is_string()) {
            entry.invalid(text::devices::setting);
        }
    }
    check_calibration(spec);
}

} // namespace

const Strategy device_strategy{.set_defaults = default_device, .check = check_device};

} // namespace kube32::api
