// Buses get their pins first, then named pins, then counted ones.
#include "kube32/hardware/allocation.hpp"

#include "kube32/base/words.hpp"
#include "kube32/formats/sha256.hpp"
#include "kube32/generated/messages_hardware.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/json/packed.hpp"
#include "kube32/wasm/grants.hpp"

#include <vector>

namespace kube32::hardware {

namespace {

int8_t pin_in(JsonView value) {
    const int64_t number = value.number(-1);
    return number >= 0 && number < pin_count ? int8_t(number) : int8_t(-1);
}

Bits pins_in(JsonView list) {
    Bits found = 0;
    for (const JsonView pin : list) {
        found |= bit(uint32_t(pin_in(pin)));
    }
    return found;
}

// The address on which two devices collide, or -1. A device on the bus itself hears every channel's traffic.
int shared_address(const I2cDevice &one, const I2cDevice &other) {
    const bool apart =
        one.mux >= 0 && other.mux >= 0 && (one.mux != other.mux || one.channel != other.channel);
    if (one.address == other.mux || (one.address == other.address && !apart)) {
        return one.address;
    }
    return one.mux == other.address ? one.mux : -1;
}

// Every step runs; the first failure is the reason.
struct Allocator {
    JsonView offer;
    std::span<const Allocation *const> held;
    const Request &request;
    Allocation &made;
    std::string reason;

    void fail(std::string_view format, Field first, Field second = 0, Field third = 0);
    void run(Bits preferred);
    void take(uint32_t pin, bool is_allowed = false);
    Bits choose(uint32_t count, const char *noun, Bits among, Bits preferred);
    JsonView defaults(uint32_t bus) const;
    void fill_in_defaults(uint32_t bus, BusSettings &settings) const;
    void take_bus(uint32_t bus, const BusSettings &settings);
    void take_buses(uint32_t first, uint32_t end, uint32_t count, const char *noun);
    void take_address(const I2cDevice &device);
    void take_infrared(InfraredSettings settings);
    void count_rmt_channels();
};

void Allocator::fail(std::string_view format, Field first, Field second, Field third) {
    if (reason.empty()) {
        const Field fields[] = {first, second, third};
        reason = filled(format, fields, std::size(fields));
    }
}

void Allocator::run(Bits preferred) {
    made = {};
    made.owner = request.owner;
    if (request.device) {
        take_address(*request.device);
    }
    take_buses(0, first_uart, request.counted[Request::i2c], "I2C controller");
    take_buses(first_uart, bus_count, request.counted[Request::uart], "UART");
    if (request.infrared) {
        take_infrared(*request.infrared);
    }
    made.has_strips = contains(request.devices, uint32_t(abi::Grant::strip));
    count_rmt_channels();
    made.outputs = request.outputs;
    made.inputs = request.inputs & ~request.outputs;
    made.channels = request.channels;
    for (uint32_t pin = 0; pin < pin_count; pin++) {
        if (contains(made.outputs | made.inputs, pin)) {
            take(pin, contains(made.inputs & pins_in(offer["input"]), pin));
        }
    }
    for (uint32_t pin = 1; pin <= adc_channels; pin++) {
        if (contains(made.channels, pin - 1) && int(pin) != pin_in(offer["battery"])) {
            take(pin);
        }
    }
    made.channels |=
        choose(request.counted[Request::adc], "ADC channel", (bit(adc_channels) - 1) << 1, preferred) >> 1;
    made.outputs |= choose(request.counted[Request::gpio], "GPIO", ~Bits(0), preferred);
}

void Allocator::take(uint32_t pin, bool is_allowed) {
    if (!is_allowed && !contains(pins_in(offer["pins"]), pin)) {
        if (contains(pins_in(offer["input"]), pin)) {
            fail(text::hardware::input_only.text, pin);
        }
        for (const JsonView use : offer["reserved"]) {
            if (contains(pins_in(use), pin)) {
                fail(text::hardware::reserved.text, pin, use.name());
            }
        }
        fail(text::hardware::no_pin.text, pin);
    }
    if (contains(made.pins, pin)) {
        fail(text::hardware::twice.text, pin);
    }
    for (const Allocation *other : held) {
        if (contains(other->pins, pin)) {
            fail(text::hardware::in_use.text, "GPIO", pin, other->owner);
        }
    }
    made.pins |= bit(pin);
}

Bits Allocator::choose(uint32_t count, const char *noun, Bits among, Bits preferred) {
    Bits free = among & pins_in(offer["pins"]) & ~pins_in(offer["byName"]) & ~made.pins;
    free &= ~bit(boot_driven_pin) | preferred; // it would close a relay at every boot
    for (const Allocation *other : held) {
        free &= ~other->pins;
    }
    const Bits loader_pins = bit(last_loader_pin + 1) - bit(first_loader_pin); // these come last
    Bits chosen = 0;
    for (; count != 0 && free != 0; count--) {
        const Bits unrecorded = (free & ~loader_pins) != 0 ? free & ~loader_pins : free;
        const Bits from = (free & preferred) != 0 ? free & preferred : unrecorded;
        chosen |= from & (0 - from); // the lowest
        free &= ~chosen;
    }
    if (count != 0) {
        fail(text::hardware::too_few.text, noun);
    }
    made.pins |= chosen;
    made.counted |= chosen;
    return chosen;
}

JsonView Allocator::defaults(uint32_t bus) const {
    return offer[bus < first_uart ? "i2c" : "uart"][decimal(bus < first_uart ? bus : bus - first_uart)];
}

void Allocator::fill_in_defaults(uint32_t bus, BusSettings &settings) const {
    size_t index = 0;
    for (const JsonView fallback : defaults(bus)) {
        if (index < settings.pins.size() && settings.pins[index] < 0) {
            settings.pins[index] = pin_in(fallback);
        }
        index++;
    }
}

void Allocator::take_bus(uint32_t bus, const BusSettings &settings) {
    const char *noun = bus < first_uart ? "I2C bus" : "UART";
    const uint32_t number = bus < first_uart ? bus : bus - first_uart;
    if (!defaults(bus)) {
        fail(text::hardware::no_device.text, noun + (" " + decimal(number)));
    }
    if (contains(made.buses, bus)) {
        fail(text::hardware::bus_twice.text, number);
    }
    for (const Allocation *other : held) {
        if (contains(other->buses, bus)) {
            fail(text::hardware::in_use.text, noun, number, other->owner);
        }
    }
    made.buses |= bit(bus);
    made.settings[bus] = settings;
    if (settings.pins[0] == BusSettings::unwired) {
        made.settings[bus].pins.fill(-1);
        return;
    }
    fill_in_defaults(bus, made.settings[bus]);
    for (const int8_t pin : made.settings[bus].pins) {
        if (pin < 0) {
            fail(text::hardware::needs_pins.text, bus_annotation(bus));
        }
        take(uint32_t(pin));
    }
}

void Allocator::take_buses(uint32_t first, uint32_t end, uint32_t count, const char *noun) {
    for (uint32_t bus = first; bus < end; bus++) {
        if (contains(request.buses, bus)) {
            take_bus(bus, request.settings[bus]);
        }
    }
    Bits taken = made.buses;
    for (const Allocation *other : held) {
        taken |= other->buses;
    }
    for (uint32_t bus = first; bus < end && count != 0; bus++) {
        if (!contains(taken, bus) && defaults(bus)) {
            take_bus(bus, request.settings[bus]);
            count--;
        }
    }
    if (count != 0) {
        fail(text::hardware::too_few.text, noun);
    }
}

void Allocator::take_address(const I2cDevice &device) {
    const auto bus = uint32_t(uint8_t(device.bus));
    made.device = device;
    // Never those of another pod: the result would depend on which of them starts first.
    BusSettings wanted{device.pins, uint32_t(i2c_bus_rules[2].fallback)};
    fill_in_defaults(bus, wanted);
    if (defaults(bus) && wanted.pins[1] < 0) {
        fail(text::hardware::no_bus_pins.text, bus);
    }
    for (const Allocation *other : held) {
        if (!other->device || other->device->bus != device.bus) {
            continue;
        }
        const auto &pins = (made.settings[bus] = other->settings[bus]).pins;
        if (pins != wanted.pins) {
            fail(text::hardware::bus_pins.text, other->owner, bus,
                 "SDA GPIO " + decimal(pins[0]) + ", SCL GPIO " + decimal(pins[1]));
        }
        if (const int address = shared_address(device, *other->device); address >= 0) {
            const uint8_t byte[] = {uint8_t(address)};
            fail(text::hardware::in_use.text, "I2C address", "0x" + hex(byte), other->owner);
        }
        made.buses |= bit(bus);
        made.pins |= bit(uint32_t(pins[0])) | bit(uint32_t(pins[1]));
    }
    if (!contains(made.buses, bus)) {
        take_bus(bus, wanted);
    }
}

void Allocator::take_infrared(InfraredSettings settings) {
    const int8_t built_in = pin_in(offer["infrared"]);
    settings.pin = settings.pin < 0 ? built_in : settings.pin;
    if (settings.pin < 0) {
        fail(text::hardware::needs_pins.text, names::ann_rmt_tx);
    }
    take(uint32_t(settings.pin), settings.pin == built_in);
    made.infrared = settings;
}

// Each infrared output takes one, and all strips share one.
void Allocator::count_rmt_channels() {
    uint32_t used = made.infrared.has_value();
    bool has_strips = made.has_strips;
    for (const Allocation *other : held) {
        used += other->infrared.has_value();
        has_strips |= other->has_strips;
    }
    if (used + has_strips > infrared_outputs) {
        fail(text::hardware::too_few.text, "RMT channel");
    }
}

bool offers_resource(JsonView node, std::string_view resource) {
    const JsonView status = node["status"];
    const JsonView amount = status[status["allocatable"] ? "allocatable" : "capacity"][resource];
    return amount && !amount.is("0");
}

bool offers_device(JsonView node, abi::Grant device) {
    std::string listed = node["metadata"]["annotations"][names::ann_capabilities].text();
    std::erase(listed, ' ');
    for (std::string_view rest = listed; !rest.empty();) {
        if (wasm::grant_for(abi::GrantSource::capabilities, consume_until(rest, ',')) == device) {
            return true;
        }
    }
    return offers_resource(node, abi::grants[int(device)].wanted);
}

// In the order of their owners, so that the result does not depend on the caller's.
const Request *next_tenant(std::span<const Request> tenants, const Request *previous) {
    const Request *next = nullptr;
    for (const Request &tenant : tenants) {
        if ((previous == nullptr || tenant.owner > previous->owner) &&
            (next == nullptr || tenant.owner < next->owner)) {
            next = &tenant;
        }
    }
    return next;
}

} // namespace

Error allocate(std::string_view offer, std::span<const Allocation *const> held, const Request &request,
               Allocation &into, Bits preferred) {
    PackedJson json;
    Error malformed = PackedJson::parse(offer, json);
    if (malformed.kind() == ErrorKind::memory) {
        return malformed;
    }
    Allocator allocator{json.root(), {}, request, into, request.error};
    allocator.run(preferred);
    if (!allocator.reason.empty()) {
        return Error(ErrorKind::refused, allocator.reason);
    }
    allocator.held = held;
    allocator.run(preferred);
    return allocator.reason.empty() ? Error() : Error(ErrorKind::conflict, allocator.reason);
}

bool describes_pins(JsonView node) {
    const JsonView offer = node["metadata"]["annotations"][names::ann_hardware];
    return offer && !offer.is("");
}

std::string refusal(JsonView node, std::span<const Request> tenants, const Request &request) {
    for (const abi::Grant device : shared_devices) {
        if (contains(request.devices, uint32_t(device)) && !offers_device(node, device)) {
            return words(text::hardware::no_device, abi::grants[int(device)].name);
        }
    }
    for (const abi::Grant family : families) {
        const std::string_view resource = abi::grants[int(family)].wanted;
        if (contains(request.devices, uint32_t(family)) && !offers_resource(node, resource)) {
            return words(text::hardware::no_family, resource);
        }
    }
    if (!request.error.empty() || !request.needs_pins()) {
        return request.error;
    }
    if (!describes_pins(node)) {
        const bool lacks_bus = request.device && !offers_resource(node, names::resource_i2c);
        return lacks_bus ? words(text::hardware::no_device, std::string_view("I2C bus")) : std::string();
    }
    // Only the kubelet knows which pins it chose for counts. Here it is enough that so many stay free.
    const std::string offer = node["metadata"]["annotations"][names::ann_hardware].text();
    std::vector<Allocation> made(tenants.size() + 1);
    std::vector<const Allocation *> held;
    Request enlarged = request;
    for (const Request *tenant = nullptr; (tenant = next_tenant(tenants, tenant)) != nullptr;) {
        Request named = *tenant;
        named.counted[Request::gpio] = named.counted[Request::adc] = 0;
        if (!allocate(offer, held, named, made[held.size()])) {
            held.push_back(&made[held.size()]);
            enlarged.counted[Request::gpio] += tenant->counted[Request::gpio];
            enlarged.counted[Request::adc] += tenant->counted[Request::adc];
        }
    }
    return std::string(allocate(offer, held, enlarged, made.back()).text());
}

std::string list_of(Bits numbers) {
    std::string list;
    for (uint32_t number = 0; number < pin_count; number++) {
        if (contains(numbers, number)) {
            list += list.empty() ? "" : ",";
            Field(number).append_to(list);
        }
    }
    return list;
}

} // namespace kube32::hardware
