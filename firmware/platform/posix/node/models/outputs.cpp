// Each takes as long as its signal does.
#include "outputs.hpp"

#include "forwarded_parts.hpp"

#include "kube32/formats/crc32.hpp"
#include "kube32/formats/sha256.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/heap.hpp"

#include <algorithm>

namespace kube32::hardware::models {

namespace {

constexpr uint64_t second_ns = 1000000000;
constexpr size_t uart_fifo_bytes = 128;

// Adds up to `count` items to a FIFO that is empty at `drained_ns`; returns how many fit.
size_t enqueue(uint64_t &drained_ns, uint64_t item_ns, size_t capacity, size_t count) {
    const uint64_t now_ns = platform::monotonic_ns();
    drained_ns = std::max(drained_ns, now_ns);
    count = std::min(count, capacity - std::min(capacity, size_t((drained_ns - now_ns) / item_ns)));
    drained_ns += count * item_ns;
    return count;
}

} // namespace

// --- RMT

int32_t PulsesModel::open(const InfraredSettings &settings, uint32_t ticks_per_second) {
    DriverMemory memory = driver_memory(700);
    const uint32_t unit = memory ? take_channel() : 0;
    if (unit == 0) {
        return memory ? abi::K32_ERR_BUSY : abi::K32_ERR_NOMEM;
    }
    wires_.attach(settings.pin, "RMT");
    channels_.emplace(settings.pin,
                      Channel{settings, second_ns / ticks_per_second, 0, std::move(memory), unit});
    return 0;
}

bool PulsesModel::borrow_channel() {
    lent_ = take_channel();
    return lent_ != 0;
}

uint32_t PulsesModel::take_channel() {
    const uint32_t unit = (taken_ + 1) & ~taken_ & (2 * last_channel - 1);
    taken_ |= unit;
    return unit;
}

void PulsesModel::close(uint32_t pin) {
    if (const auto closed = channels_.extract(pin)) {
        taken_ &= ~closed.mapped().unit;
        wires_.attach(int32_t(pin), nullptr);
    }
}

bool PulsesModel::is_sending(uint32_t pin) {
    return channels_.contains(pin) && platform::monotonic_ns() < channels_.at(pin).done_ns;
}

int32_t PulsesModel::send(uint32_t pin, std::span<const uint16_t> pulses) {
    const auto is_end_marker = [](uint16_t pulse) { return (pulse & longest) == 0; };
    if (!channels_.contains(pin) || is_sending(pin) || pulses.size() % 2 != 0 ||
        std::any_of(pulses.begin(), pulses.end(), is_end_marker)) {
        wires_.warn("RMT: the channel is closed or busy, or the frame is malformed");
        return abi::K32_ERR_IO;
    }
    const heap::OffBoard machine;
    Channel &channel = channels_.at(pin);
    channel.done_ns = platform::monotonic_ns();
    std::vector<uint64_t> runs{0}; // a mark first
    for (const uint16_t pulse : pulses) {
        if ((pulse >= high) != (runs.size() % 2 == 1)) {
            runs.push_back(0);
        }
        runs.back() += (pulse & longest) * channel.tick_ns / 1000;
        channel.done_ns += (pulse & longest) * channel.tick_ns;
    }
    if (int(pin) == wires_.layout.led.pin) {
        decode_led(channel, pulses);
    } else {
        runs.resize((runs.size() - 1) | 1); // a receiver cannot see where the last space ends
        frame_us_ = std::move(runs);
        sender_ = channel.settings;
    }
    return 0;
}

// WS2812B: T0H 220 to 380 ns, T1H and T0L 580 to 1000, T1L 220 to 420, then at least 280 us low.
void PulsesModel::decode_led(const Channel &channel, std::span<const uint16_t> pulses) {
    const auto lasts = [&](int ticks, uint64_t least, uint64_t most) {
        return ticks > 0 && ticks <= longest && ticks * channel.tick_ns >= least &&
               ticks * channel.tick_ns <= most;
    };
    uint32_t grb = 0;
    bool is_valid = pulses.size() == 48 && channel.settings.carrier == 0;
    for (size_t i = 0; i < 48 && is_valid; i += 2) {
        const bool is_one = lasts(pulses[i] - high, 580, 1000);
        is_valid = (is_one || lasts(pulses[i] - high, 220, 380)) &&
                   (i == 46 ? lasts(pulses[47], 280000, second_ns)
                            : lasts(pulses[i + 1], is_one ? 220 : 580, is_one ? 420 : 1000));
        grb = 2 * grb + is_one;
    }
    if (is_valid) {
        color_ = (grb / 256 % 256 * 256 + grb / 65536) * 256 + grb % 256;
    } else {
        wires_.warn("WS2812: the timing is out of range");
    }
}

uint32_t PulsesModel::led_color() const {
    if (const Layout::Led &led = wires_.layout.led; led.chip == Chip::gpio) {
        return wires_.level(uint32_t(led.pin)) == !led.active_low ? 0xFFFFFF : 0;
    }
    // On a Stamp-S3A the backlight's pin switches the LED's power.
    const int8_t power = wires_.layout.display.backlight;
    return power < 0 || wires_.drives_high(power) ? color_ : 0;
}

void PulsesModel::describe(JsonText &state) const {
    if (frame_us_.empty()) {
        return;
    }
    state.begin("infrared");
    put_number(state, "pin", sender_.pin);
    put_number(state, "duty", sender_.duty);
    put_number(state, "carrier", sender_.carrier);
    state.json.name("durations");
    state.json.begin_array();
    for (const uint64_t us : frame_us_) {
        state.json.number(us);
    }
    state.json.end_array();
    state.json.end_object();
}

// --- I2S

void AudioModel::route(const char *peripheral) {
    const Layout::Speaker &wiring = wires_.layout.speaker;
    for (const int8_t pin : {wiring.bclk, wiring.data, wiring.ws}) {
        wires_.attach(pin, peripheral);
    }
}

int32_t AudioModel::open(const Layout::Speaker &, uint32_t rate) {
    if (!(memory_ = driver_memory(2 * buffers * buffer_samples + 1024))) {
        return abi::K32_ERR_NOMEM;
    }
    route("I2S");
    sample_ns_ = second_ns / rate;
    return 0;
}

void AudioModel::close() {
    if (platform::monotonic_ns() < drained_ns_) {
        wires_.warn("I2S: the channel was closed before playback finished");
    }
    memory_.reset();
    route(nullptr);
}

void AudioModel::write_codec(Bytes out) {
    if (out.size() == 2 && codec_.contains(out[0])) {
        codec_[out[0]] = out[1];
    }
}

// Without MCLK the codec needs BCLK as its clock, times 8 to get from 32 to 256 clocks a frame.
bool AudioModel::is_audible() const {
    const auto has = [this](uint8_t address, uint8_t mask, uint8_t value) {
        return (codec_.at(address) & mask) == value;
    };
    return wires_.layout.speaker.chip != Chip::es8311 ||
           (has(0x00, 0xDF, 0x80) && has(0x01, 0xB5, 0xB5) && has(0x02, 0xF8, 0x18) && has(0x0D, 0xC8, 0) &&
            has(0x12, 0x02, 0) && has(0x13, 0x10, 0x10) && !has(0x32, 0xFF, 0));
}

int32_t AudioModel::write(std::span<const int16_t> samples) {
    if (!memory_) {
        return abi::K32_ERR_IO;
    }
    const size_t count = enqueue(drained_ns_, sample_ns_, buffers * buffer_samples, samples.size());
    if (is_audible()) {
        heard_ += uint32_t(count);
        checksum_ = crc32({reinterpret_cast<const uint8_t *>(samples.data()), 2 * count}, checksum_);
    }
    return int32_t(count);
}

void AudioModel::describe(JsonText &state) const {
    state.begin("audio");
    put_number(state, "samples", heard_);
    put_number(state, "crc32", checksum_);
    state.json.end_object();
}

// --- UART

SerialModel::SerialModel(Wires &wires) : wires_(wires) {
    if (forwarding != nullptr) {
        forwarding->receive_on_uart = [this](uint32_t port, std::string_view data) { receive(port, data); };
    }
}

SerialModel::~SerialModel() {
    if (forwarding != nullptr) {
        forwarding->receive_on_uart = nullptr;
    }
}

void SerialModel::route(const BusSettings &settings, const char *peripheral) {
    for (const int8_t pin : {settings.pins[0], settings.pins[1], settings.direction}) {
        if (pin >= 0) {
            wires_.attach(pin, peripheral);
        }
    }
}

int32_t SerialModel::open(uint32_t port, const BusSettings &settings) {
    DriverMemory memory = driver_memory(settings.buffer_bytes + uart_fifo_bytes + 1024);
    if (!memory) {
        return abi::K32_ERR_NOMEM;
    }
    route(settings, "UART");
    ports_.emplace(port, Port{settings, std::move(memory)});
    return 0;
}

void SerialModel::close(uint32_t port) {
    if (const auto closed = ports_.extract(port)) {
        route(closed.mapped().settings, nullptr);
    }
}

int32_t SerialModel::write(uint32_t port, Bytes data) {
    if (!ports_.contains(port)) { // another container of the pod has closed it
        return abi::K32_ERR_IO;
    }
    const heap::OffBoard machine;
    Port &state = ports_.at(port);
    const int32_t format = state.settings.format;
    const int32_t bits = 10 - (format & abi::K32_UART_BITS_5) +
                         int32_t((format & abi::K32_UART_STOP_2) != 0) +
                         int32_t((format & (abi::K32_UART_EVEN | abi::K32_UART_ODD)) != 0);
    const size_t count = enqueue(state.drained_ns, uint64_t(bits) * second_ns / state.settings.speed,
                                 uart_fifo_bytes, data.size());
    state.sent += as_text(data.first(count));
    state.sent.erase(0, state.sent.size() - std::min<size_t>(state.sent.size(), uart_buffer_bytes));
    const bool is_new_write = std::exchange(state.unsent, data.size() - count) != data.size();
    if (is_forwarded(Forwarding::Bus::uart, port)) {
        if (is_new_write) { // the part sees it whole, as in the simulator
            const uint64_t wire_ms = uint64_t(bits) * data.size() * 1000 / state.settings.speed;
            forwarding->transfer(Forwarding::Bus::uart, port, uint32_t(wire_ms), data, {});
        }
    } else if (count != 0 && peers.contains(port)) {
        receive(port, peers.at(port).reply_on_uart(state.sent));
    }
    return int32_t(count);
}

bool SerialModel::is_sending(uint32_t port) {
    return ports_.contains(port) && platform::monotonic_ns() < ports_.at(port).drained_ns;
}

int32_t SerialModel::waiting(uint32_t port) {
    return ports_.contains(port) ? int32_t(ports_.at(port).received.size()) : int32_t(abi::K32_ERR_IO);
}

int32_t SerialModel::read(uint32_t port, MutableBytes into) {
    if (!ports_.contains(port)) {
        return abi::K32_ERR_IO;
    }
    std::string &received = ports_.at(port).received;
    const size_t count = received.copy(reinterpret_cast<char *>(into.data()), into.size());
    received.erase(0, count);
    return int32_t(count);
}

bool SerialModel::receive(uint32_t port, std::string_view data) {
    if (ports_.contains(port)) {
        Port &state = ports_.at(port);
        const size_t free = state.settings.buffer_bytes - state.received.size();
        state.received += data.substr(0, free);
        state.has_dropped = state.has_dropped || data.size() > free;
    }
    return ports_.contains(port);
}

void SerialModel::describe(JsonText &state) const {
    state.begin("uart");
    for (const auto &[number, port] : ports_) {
        state.put(decimal(number), hex(as_bytes(port.sent)));
    }
    state.json.end_object();
    if (ports_.empty()) {
        return;
    }
    state.begin("uartSettings");
    for (const auto &[number, port] : ports_) {
        state.begin(decimal(number));
        put_number(state, "tx", port.settings.pins[0]);
        put_number(state, "rx", port.settings.pins[1]);
        put_number(state, "direction", port.settings.direction);
        put_number(state, "baud", port.settings.speed);
        put_number(state, "format", port.settings.format);
        put_number(state, "buffer", port.settings.buffer_bytes);
        state.json.end_object();
    }
    state.json.end_object();
}

} // namespace kube32::hardware::models
