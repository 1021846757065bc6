// The host functions for hardware. Each checks its own pin, channel or address, then its pointers, then its
// values. hardware/calls.py gives the same results.
#include "buses.hpp"
#include "drivers.hpp"

#include <algorithm>

namespace kube32::hardware {

namespace {

using Id = wasm::AbiFunctionId;
using CallResult = std::optional<int32_t>;
constexpr int32_t denied = abi::K32_ERR_PERM, bad_pointer = abi::K32_ERR_FAULT, invalid = abi::K32_ERR_INVAL;

async::Task<int32_t> noting_change(Drivers &drivers, async::Task<int32_t> work) {
    const int32_t result = co_await work;
    drivers.note_change();
    co_return result;
}

struct Call {
    Drivers &drivers;
    const Holding &held;
    const Id id;
    const uint32_t *a;
    const wasm::PodMemory memory;
    async::Task<int32_t> &rest;

    MutableBytes at(uint32_t pointer, uint32_t length) const { return {memory.bytes + pointer, length}; }
    CallResult input(async::Task<int32_t> work) {
        rest = std::move(work);
        return std::nullopt;
    }
    CallResult output(async::Task<int32_t> work) { return input(noting_change(drivers, std::move(work))); }

    int32_t gpio();
    CallResult i2c(uint32_t out, uint32_t out_bytes, uint32_t in, uint32_t in_bytes);
    CallResult one_wire();
    CallResult capture();
    int32_t count_pulses();
    int32_t shift_in();
    CallResult uart();
    CallResult infrared();
    int32_t display_info();
    CallResult draw();
    CallResult sound();
};

int32_t Call::gpio() {
    const uint32_t pin = a[0];
    const bool only_reads =
        id == Id::esp32_gpio_read || (id == Id::esp32_gpio_set_mode && a[1] != uint32_t(PinMode::output));
    if (!contains(held.outputs | (only_reads ? held.inputs : 0), pin)) {
        return denied;
    }
    drivers.gpio.apply_timeout(pin);
    if (id == Id::esp32_gpio_read) {
        return drivers.gpio.read(pin);
    }
    if (id == Id::k32_gpio_load) {
        return drivers.saved_outputs.load(pin, held.holder);
    }
    if (id == Id::k32_gpio_save) {
        return drivers.saved_outputs.save(pin, held.holder, int32_t(a[1]));
    }
    drivers.note_change();
    if (id == Id::k32_gpio_timeout) {
        return drivers.gpio.set_timeout(pin, a[1] != 0, a[2]);
    }
    if (id == Id::k32_pwm_set) {
        return drivers.gpio.set_pwm(pin, a[1], a[2]);
    }
    if (id == Id::esp32_gpio_write) {
        drivers.gpio.write(pin, a[1] != 0);
        if (drivers.gpio.pwm(int32_t(pin)) != nullptr) {
            drivers.gpio.set_mode(pin, PinMode::output);
        }
        return 0;
    }
    const uint32_t mode = a[1] % abi::K32_GPIO_DEBOUNCE_MS, debounce_ms = a[1] / abi::K32_GPIO_DEBOUNCE_MS;
    if (mode > uint32_t(PinMode::pull_down) || debounce_ms > uint32_t(abi::K32_PULSE_MAX_FILTER_US) / 1000 ||
        (debounce_ms != 0 && mode == uint32_t(PinMode::output))) {
        return invalid;
    }
    drivers.gpio.set_mode(pin, PinMode(mode));
    return debounce_ms == 0 ? 0 : drivers.gpio.debounce(pin, debounce_ms * 1000);
}

CallResult Call::i2c(uint32_t out, uint32_t out_bytes, uint32_t in, uint32_t in_bytes) {
    const uint32_t bus = a[0], address = a[1];
    const bool is_shared = held.device && uint32_t(held.device->bus) == bus;
    if (bus >= i2c_buses || !contains(held.buses, bus) ||
        (is_shared && address != uint32_t(held.device->address))) {
        return denied;
    }
    if (!memory.holds(out, out_bytes) || !memory.holds(in, in_bytes)) {
        return bad_pointer;
    }
    if (!held.settings[bus].has_pins()) {
        return abi::K32_ERR_BADF;
    }
    const uint32_t bytes = out_bytes + in_bytes;
    const auto bytes_within = [&](uint32_t ms) { return ms * held.settings[bus].speed / (9 * 1000); };
    const bool is_too_long = bytes > std::min<uint32_t>(i2c_bytes, bytes_within(i2c_transfer_ms));
    const bool is_short = std::max(out_bytes, in_bytes) <= i2c_short_bytes;
    if (address > 0x7F) {
        return invalid;
    }
    if (is_too_long) {
        return is_short ? abi::K32_ERR_TIMEOUT : abi::K32_ERR_INVAL;
    }
    if (std::min<uint32_t>(bytes, i2c_fifo_bytes) > bytes_within(i2c_timeout_ms)) {
        return abi::K32_ERR_TIMEOUT;
    }
    const I2cDevice device = is_shared ? *held.device : I2cDevice{int8_t(bus), int8_t(address), -1, -1};
    return input(drivers.i2c.transfer(device, at(out, out_bytes), at(in, in_bytes)));
}

CallResult Call::one_wire() {
    const uint32_t flags = a[1], per_byte = (flags & abi::K32_ONEWIRE_BITS) != 0 ? 8 : 1;
    const auto bytes = [per_byte](uint32_t length) {
        return length / per_byte + (length % per_byte != 0 ? 1 : 0);
    };
    if (!contains(held.outputs, a[0])) {
        return denied;
    }
    if (!memory.holds(a[2], bytes(a[3])) || !memory.holds(a[4], bytes(a[5]))) {
        return bad_pointer;
    }
    if (flags > uint32_t(abi::K32_ONEWIRE_RESET | abi::K32_ONEWIRE_BITS) ||
        bytes(std::max(a[3], a[5])) > uint32_t(abi::K32_ONEWIRE_MAX_BYTES)) {
        return invalid;
    }
    return output(drivers.single_wire.transfer(
        a[0], (flags & abi::K32_ONEWIRE_RESET) != 0, {at(a[2], bytes(a[3])), a[3] * 8 / per_byte},
        {at(a[4], bytes(a[5])), a[5] * 8 / per_byte}, int32_t(a[5] != 0 ? a[5] : a[3])));
}

CallResult Call::capture() {
    const uint32_t start_us = a[1], idle_us = a[2], timeout_ms = a[3], most = a[5];
    if (!contains(held.outputs | (start_us == 0 ? held.inputs : 0), a[0])) {
        return denied;
    }
    if (idle_us <= start_us || idle_us > uint32_t(abi::K32_PULSE_MAX_IDLE_US) ||
        timeout_ms - 1 >= uint32_t(abi::K32_PULSE_MAX_TIMEOUT_MS) ||
        most - 1 >= uint32_t(abi::K32_PULSE_MAX_DURATIONS)) {
        return invalid;
    }
    if (!memory.holds(a[4], 2 * most)) {
        return bad_pointer;
    }
    return output(
        drivers.single_wire.capture(a[0], uint16_t(start_us), idle_us, timeout_ms, at(a[4], 2 * most)));
}

int32_t Call::count_pulses() {
    if (!contains(held.outputs | held.inputs, a[0])) {
        return denied;
    }
    if (!memory.holds(a[3], sizeof(PulseCount::times))) {
        return bad_pointer;
    }
    const PulseCount found = drivers.gpio.count_pulses(a[0], a[1], a[2]);
    for (size_t i = 0; i < found.times.size() && found.count >= 0; i++) {
        store_le<uint64_t>(memory.bytes + a[3] + 8 * i, found.times[i]);
    }
    return found.count;
}

int32_t Call::shift_in() {
    const uint32_t clock = a[0], data = a[1], bits = a[2];
    if (!contains(held.outputs, clock) || !contains(held.outputs | held.inputs, data)) {
        return denied;
    }
    drivers.gpio.apply_timeout(clock);
    const bool is_plain_output = drivers.gpio.is_output(clock) && drivers.gpio.pwm(int32_t(clock)) == nullptr;
    if (bits - 1 >= shift_bits || !is_plain_output || drivers.gpio.is_output(data)) {
        return invalid;
    }
    return drivers.seam.pins->shift_in(clock, data, bits, a[3] != 0);
}

CallResult Call::uart() {
    if (a[0] >= uart_ports || !contains(held.buses, first_uart + a[0])) {
        return denied;
    }
    if (!memory.holds(a[1], a[2])) {
        return bad_pointer;
    }
    const BusSettings &settings = held.settings[first_uart + a[0]];
    if (settings.pins[id == Id::esp32_uart_write ? 0 : 1] < 0) {
        return abi::K32_ERR_BADF;
    }
    if (id == Id::k32_uart_receive) {
        Serial &serial = *drivers.seam.serial;
        if (a[3] > uint32_t(abi::K32_UART_MAX_TIMEOUT_MS)) {
            return invalid;
        }
        if (a[3] != 0 && serial.waiting(a[0]) == 0) {
            return input(receive_uart(drivers.loop, serial, a[0], at(a[1], a[2]), a[3]));
        }
        return a[2] == 0 ? serial.waiting(a[0]) : serial.read(a[0], at(a[1], a[2]));
    }
    return id == Id::esp32_uart_write
               ? output(write_uart(drivers.loop, *drivers.seam.serial, a[0], at(a[1], a[2])))
               : input(read_uart(drivers.loop, *drivers.seam.serial, a[0], at(a[1], a[2])));
}

CallResult Call::infrared() {
    if (a[1] == 0 || a[1] > uint32_t(abi::K32_RMT_MAX_DURATIONS)) {
        return invalid;
    }
    if (!memory.holds(a[0], 2 * a[1])) {
        return bad_pointer;
    }
    return output(
        send_infrared(drivers.loop, *drivers.seam.pulses, uint32_t(held.infrared->pin), at(a[0], 2 * a[1])));
}

int32_t Call::display_info() {
    constexpr int32_t rgb565 = 1;
    if (!memory.holds(std::max({a[0], a[1], a[2]}), 4)) {
        return bad_pointer;
    }
    store_le<int32_t>(memory.bytes + a[0], drivers.display.width());
    store_le<int32_t>(memory.bytes + a[1], drivers.display.height());
    store_le<int32_t>(memory.bytes + a[2], rgb565);
    return 0;
}

CallResult Call::draw() {
    if constexpr (board::has_display) {
        Drawing drawing =
            Drawing::rectangle(int32_t(a[0]), int32_t(a[1]), int32_t(a[2]), int32_t(a[3]), a[4]);
        if (id == Id::k32_display_text) {
            if (a[3] > text_bytes || !memory.holds(a[2], a[3])) {
                return bad_pointer;
            }
            drawing = Drawing::text(drawing.x, drawing.y, as_text(at(a[2], a[3])), a[4], a[5]);
        } else if (id == Id::k32_display_bar) {
            drawing.length = uint32_t(uint64_t(a[2]) * std::min<uint32_t>(a[4], 100) / 100);
            drawing.foreground = uint16_t(a[5]);
            drawing.background = uint16_t(a[6]);
        } else if (id != Id::k32_display_rect) {
            const bool is_indexed = id == Id::k32_display_blit_pal;
            if (a[2] - 1 >= bitmap_side || a[3] - 1 >= bitmap_side) {
                return invalid;
            }
            if (!memory.holds(a[4], a[2] * a[3] * (is_indexed ? 1 : 2)) ||
                (is_indexed && !memory.holds(a[5], 2 * 256))) {
                return bad_pointer;
            }
            drawing.kind = is_indexed ? Drawing::Kind::indexed : Drawing::Kind::pixels;
            drawing.data = memory.bytes + a[4];
            drawing.palette = is_indexed ? memory.bytes + a[5] : nullptr;
        }
        return drivers.is_hidden(held) ? 0 : output(drivers.display.draw(drawing));
    }
    return abi::K32_ERR_NODEV;
}

CallResult Call::sound() {
    if constexpr (board::has_speaker) {
        if (id == Id::k32_tone) {
            return output(drivers.speaker.tone(a[0], a[1], a[2]));
        }
        if (a[1] > audio_max_rate || !memory.holds(a[0], 2 * a[1])) {
            return bad_pointer;
        }
        return a[2] < audio_min_rate || a[2] > audio_max_rate
                   ? invalid
                   : output(drivers.speaker.play(at(a[0], 2 * a[1]), a[2], a[3]));
    }
    return abi::K32_ERR_NODEV;
}

} // namespace

Claim::~Claim() {
    drivers_.tasks.spawn(drivers_.release(holding_));
}

const Allocation &Claim::allocation() const {
    return holding_;
}

void Claim::reset_outputs(Bits pins) {
    drivers_.gpio.reset(pins & holding_.outputs);
    if (drivers_.strips != nullptr) {
        drivers_.strips->turn_off(pins & holding_.outputs);
    }
    drivers_.note_change();
    if (holding_.deployed) {
        drivers_.tasks.spawn(restore_buses(drivers_, &holding_, pins >> pin_count));
    }
}

Bits Claim::rewired_by(const wasm::DeviceCall &call) const {
    return (bit(rewired_bus(holding_, call)) & holding_.buses) << pin_count;
}

uint32_t Claim::overflowed_bytes(uint32_t port) {
    const bool is_held = port < uart_ports && holding_.settings[first_uart + port].has_pins();
    const uint32_t bytes = is_held ? holding_.settings[first_uart + port].buffer_bytes : 0;
    return is_held && drivers_.seam.serial->has_overflowed(port, bytes) ? bytes : 0;
}

bool Claim::has_debounced_inputs() const {
    return drivers_.gpio.is_any_debounced(holding_.outputs | holding_.inputs);
}

bool Claim::are_inputs_settled() {
    return drivers_.gpio.are_settled(holding_.outputs | holding_.inputs);
}

void Claim::catch_up_inputs() {
    drivers_.gpio.catch_up(holding_.outputs | holding_.inputs);
}

bool Claim::has(abi::Grant grant) const {
    switch (grant) {
    case abi::Grant::gpio:
    case abi::Grant::adc:
    case abi::Grant::i2c:
    case abi::Grant::uart:
    case abi::Grant::spi:
    case abi::Grant::strip:
    case abi::Grant::edges:
        return true;
    case abi::Grant::rmt_tx:
        return holding_.infrared.has_value();
    default:
        return contains(holding_.devices, uint32_t(grant));
    }
}

void Claim::save_outputs_in(std::string folder, std::string holder) {
    drivers_.saved_outputs.folder = std::move(folder);
    holding_.holder = std::move(holder);
}

std::optional<int32_t> Claim::call(const wasm::DeviceCall &call, async::Task<int32_t> &rest) {
    const uint32_t *a = call.arguments;
    Call on{drivers_, holding_, call.function, a, call.memory, rest};
    switch (call.function) {
    case Id::esp32_gpio_set_mode:
    case Id::esp32_gpio_write:
    case Id::esp32_gpio_read:
    case Id::k32_gpio_load:
    case Id::k32_gpio_save:
    case Id::k32_gpio_timeout:
    case Id::k32_pwm_set:
        return on.gpio();
    case Id::esp32_adc_read:
        return contains(holding_.channels, a[0]) ? drivers_.seam.pins->read_adc(a[0]) : denied;
    case Id::k32_adc_millivolts:
        return contains(holding_.channels, a[0]) ? drivers_.seam.pins->read_millivolts(a[0]) : denied;
    case Id::k32_onewire_transfer:
        return on.one_wire();
    case Id::k32_pulse_capture:
        return on.capture();
    case Id::k32_pulse_count:
        return on.count_pulses();
    case Id::k32_shift_in:
        return on.shift_in();
    case Id::esp32_i2c_write:
        return on.i2c(a[2], a[3], 0, 0);
    case Id::esp32_i2c_read:
        return on.i2c(0, 0, a[2], a[3]);
    case Id::k32_i2c_transfer:
        return on.i2c(a[2], a[3], a[4], a[5]);
    case Id::esp32_uart_write:
    case Id::esp32_uart_read:
    case Id::k32_uart_receive:
        return on.uart();
    case Id::k32_i2c_setup:
    case Id::k32_uart_setup:
    case Id::k32_bus_release:
        return set_up_bus(drivers_, holding_, call, rest);
    case Id::esp32_rmt_send:
        return on.infrared();
    case Id::k32_led_set:
        drivers_.has_lent_led |= a[0] == 0;
        return a[0] != 0 ? invalid : on.output(drivers_.led.set(a[1]));
    case Id::k32_display_info:
        return on.display_info();
    case Id::k32_display_text:
    case Id::k32_display_rect:
    case Id::k32_display_bar:
    case Id::k32_display_blit:
    case Id::k32_display_blit_pal:
        return on.draw();
    case Id::k32_tone:
    case Id::k32_audio_play:
        return on.sound();
    case Id::k32_key_read:
    case Id::k32_key_event:
        if constexpr (board::has_keyboard) {
            if (!drivers_.may_read_key(holding_)) {
                return abi::K32_ERR_AGAIN;
            }
            return call.function == Id::k32_key_read ? drivers_.keyboard.pop()
                                                     : drivers_.keyboard.pop_event();
        }
        [[fallthrough]];
    default:
        return abi::K32_ERR_NODEV;
    }
}

} // namespace kube32::hardware
