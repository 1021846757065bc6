// The user's inputs, the I2C controllers, and the task for slow calls.
#include "simulated_board.hpp"

#include "forwarded_parts.hpp"

#include "kube32/generated/messages_hardware.hpp"
#include "kube32/generated/tasks.hpp"
#include "kube32/platform/heap.hpp"

namespace kube32::hardware::models {

namespace {

constexpr uint32_t read_poll_ms = 2;
constexpr size_t task_control_bytes = 512;

Error set_number(int32_t &into, std::string_view path, std::string_view body, int32_t least, int32_t most) {
    const std::optional<int64_t> number = parse_integer(stripped(body));
    if (!number || *number < least || *number > most) {
        return Error::of(ErrorKind::argument, text::hardware::bad_input, path,
                         decimal(least) + " to " + decimal(most));
    }
    into = int32_t(*number);
    return {};
}

// "VALUE" or "MEAN AMPLITUDE HZ"
Error set_analog(Wires &wires, uint32_t channel, std::string_view path, std::string_view body) {
    std::array<int32_t, 3> numbers{};
    const size_t count = body.find(' ') == std::string_view::npos ? 1 : numbers.size();
    for (size_t i = 0; i < count; i++) {
        const std::string_view word = i + 1 < count ? consume_until(body, ' ') : body;
        if (Error error = set_number(numbers[i], path, word, 0, adc_max)) {
            return error;
        }
    }
    wires.adc[channel] = numbers[0];
    wires.adc_waves[channel] = {numbers[1], numbers[2]};
    return {};
}

// "low COUNT WIDTH_US PERIOD_US"
std::optional<Wires::Train> train_of(std::string_view body) {
    const std::string_view level = consume_until(body, ' ');
    const int64_t count = parse_integer(consume_until(body, ' ')).value_or(-1);
    const int64_t width_us = parse_integer(consume_until(body, ' ')).value_or(0);
    const int64_t period_us = parse_integer(body).value_or(0);
    if (!WordList("low high").has(level) || count < 0 || count > train_pulses || width_us < 1 ||
        period_us <= width_us || period_us > train_period_us) {
        return std::nullopt;
    }
    return Wires::Train{level == "high", uint64_t(count), uint64_t(width_us), uint64_t(period_us)};
}

Bits analog_pins(const Layout &layout) {
    return (layout.free | bit(uint32_t(layout.battery.pin))) & (bit(adc_channels) - 1) << 1;
}

} // namespace

std::unique_ptr<SimulatedBoard> SimulatedBoard::make(async::Loop &loop, const Layout &layout) {
    DriverMemory task = driver_memory(board::slow_stack_bytes + task_control_bytes);
    const heap::OffBoard machine;
    std::unique_ptr<SimulatedBoard> made(new SimulatedBoard(loop, layout));
    made->task_memory_ = std::move(task);
    return made;
}

void SimulatedBoard::describe(JsonText &state) {
    state.begin("adc");
    for (uint32_t channel = 0; channel < adc_channels; channel++) {
        if (contains(analog_pins(wires.layout), channel + 1)) {
            put_number(state, decimal(channel), wires.adc[channel]);
        }
    }
    state.json.end_object();
    parts.describe(state);
    serial.describe(state);
    pulses.describe(state);
    audio.describe(state);
    state.json.name("warnings");
    state.json.begin_array();
    for (const std::string &warning : wires.warnings) {
        state.json.string(warning);
    }
    state.json.end_array();
    signals_.describe(state);
}

void SimulatedBoard::read_screen(uint32_t y, MutableBytes row) {
    for (uint32_t x = 0; x < row.size() / 2; x++) {
        store_le<uint16_t>(&row[2 * x], panel.pixel(x, y));
    }
}

Error SimulatedBoard::input(std::string_view path, std::string_view body) {
    const heap::OffBoard machine;
    std::string_view name = path;
    const std::string_view kind = consume_until(name, '/');
    const auto number = uint32_t(parse_number(name));
    if (kind == "pins" && contains(wires.layout.free | wires.layout.input, number)) {
        const std::string_view level = stripped(body);
        if (!WordList("low high open").has(level)) {
            return Error::of(ErrorKind::argument, text::hardware::bad_input, path, "low, high or open");
        }
        wires.drive(number, level == "open" ? std::nullopt : std::optional(level == "high"));
        return {};
    }
    if (kind == "pulses" && contains(wires.layout.free | wires.layout.input, number)) {
        const std::optional<Wires::Train> train = train_of(stripped(body));
        if (!train) {
            return Error::of(ErrorKind::argument, text::hardware::bad_input, path,
                             words(text::hardware::train_rule, train_pulses, train_period_us));
        }
        wires.drive(number, wires.pins[number].outside, train);
        return {};
    }
    if (WordList("spi-peers signals encoders").has(kind) &&
        contains(wires.layout.free | wires.layout.input, number)) {
        return signals_.input(kind, number, body);
    }
    if (kind == "adc" && contains(analog_pins(wires.layout), number + 1)) {
        return set_analog(wires, number, path, stripped(body));
    }
    if (path == "temperature") {
        return set_number(wires.temperature, path, body, -40000, 125000);
    }
    if ((kind == "uart-peers" || kind == "i2c-peers") && number < 128) {
        Peers &peers = kind == "uart-peers" ? serial.peers : parts.peers;
        const std::optional<Peer> peer = Peer::parse(body);
        if (!peer) {
            return Error::of(ErrorKind::argument, text::hardware::bad_input, path,
                             "lines of REQUEST:REPLY in lower-case hex");
        }
        if (peer->is_empty()) {
            peers.erase(number);
        } else {
            peers[number].replace_replies(*peer);
        }
        return {};
    }
    if (kind == "parts") {
        return parts.put(name, body);
    }
    return kind == "uart" && serial.receive(number, body)
               ? Error()
               : Error::of(ErrorKind::refused, text::hardware::no_input, path);
}

// A pod that polls a pin must see a press before the script goes on to the release.
async::Task<Error> SimulatedBoard::set_input(std::string_view path, std::string_view body) {
    Error error = input(path, body);
    if (!error && consume(path, "pins/")) {
        const Wires::Pin &pin = wires.pins[size_t(parse_number(path))];
        const uint32_t reads = pin.reads;
        for (uint32_t ms = 0; reads != 0 && pin.reads == reads && ms < input_wait_ms; ms += read_poll_ms) {
            co_await loop_.sleep(read_poll_ms);
            co_await loop_.turn_of_others(); // a tick of the same instant comes first, as in the simulator
        }
    }
    co_return error;
}

Error SimulatedBoard::remove_input(std::string_view path) {
    if (path == "warnings") {
        wires.warnings.clear();
        return {};
    }
    return consume(path, "parts/") ? parts.remove(path)
                                   : Error::of(ErrorKind::refused, text::hardware::no_input, path);
}

// --- I2C

int32_t SimulatedBoard::open(uint32_t bus, const BusSettings &settings) {
    DriverMemory memory = driver_memory(1024);
    if (!memory || buses_.contains(bus)) {
        return memory ? abi::K32_ERR_BUSY : abi::K32_ERR_NOMEM;
    }
    for (const int8_t pin : settings.pins) {
        wires.attach(pin, "I2C");
    }
    buses_.emplace(bus, std::pair(settings, std::move(memory)));
    return 0;
}

void SimulatedBoard::close(uint32_t bus) {
    if (contains(busy_buses_, bus)) {
        wires.warn("I2C: the bus was closed during a transfer");
    }
    if (const auto closed = buses_.extract(bus)) {
        for (const int8_t pin : closed.mapped().first.pins) {
            wires.attach(pin, nullptr);
        }
    }
}

int32_t SimulatedBoard::transfer_inside(uint8_t address, Bytes out, MutableBytes in) {
    if (address == 0x34 && wires.layout.keyboard.chip == Chip::tca8418) {
        keys.transfer(out, in);
    } else if (address == 0x18 && wires.layout.speaker.chip == Chip::es8311) {
        audio.write_codec(out);
    } else {
        return abi::K32_ERR_NODEV;
    }
    return 0;
}

int32_t SimulatedBoard::transfer_outside(uint8_t address, Bytes out, MutableBytes in) {
    if (!is_forwarded(Forwarding::Bus::i2c, address)) {
        return parts.transfer(address, out, in);
    }
    const auto answer = forwarding->transfer(Forwarding::Bus::i2c, address, uint32_t(in.size()), out, in);
    blocked_us_ += uint64_t(answer.delay_ms) * 1000;
    return answer.error;
}

int32_t SimulatedBoard::transfer(uint32_t bus, uint8_t address, Bytes out, MutableBytes in) {
    if (!is_in_job_ || !buses_.contains(bus)) {
        wires.warn("I2C: a transfer blocks the event loop, or its bus is closed");
        return abi::K32_ERR_IO;
    }
    const BusSettings &settings = buses_.at(bus).first;
    const bool is_inside =
        settings.pins == std::array{wires.layout.internal_i2c.sda, wires.layout.internal_i2c.scl};
    const int32_t result = is_inside ? transfer_inside(address, out, in) : transfer_outside(address, out, in);
    const uint64_t bytes = out.size() + in.size();
    blocked_us_ += result != abi::K32_ERR_TIMEOUT
                       ? (1 + bytes) * 9 * 1000000 / settings.speed
                       : 1000 * (bytes == 0 ? i2c_probe_timeout_ms : i2c_timeout_ms);
    busy_buses_ |= bit(bus);
    return result;
}

void SimulatedBoard::start(SlowJob &job) {
    is_in_job_ = true;
    job.work();
    is_in_job_ = false;
    tasks_.spawn(finish_later());
}

async::Task<void> SimulatedBoard::finish_later() {
    co_await loop_.sleep(uint32_t(std::exchange(blocked_us_, 0) / 1000));
    busy_buses_ = 0;
    finished();
}

} // namespace kube32::hardware::models
