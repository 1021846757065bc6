// An SPI transfer takes no time here, because the node's thread would have to spin for it.
#include "signals.hpp"

#include "forwarded_parts.hpp"

#include "kube32/base/words.hpp"
#include "kube32/formats/crc32.hpp"
#include "kube32/formats/sha256.hpp"
#include "kube32/generated/messages_hardware.hpp"
#include "kube32/platform/heap.hpp"

#include <bit>

namespace kube32::hardware::models {

namespace {

// The next word, as a decimal number of up to seven digits; -1 for anything else.
int32_t next_decimal(std::string_view &text) {
    const std::string_view word = consume_until(text, ' ');
    return word.find_first_of("xX") == std::string_view::npos ? parse_number(word) : -1;
}

} // namespace

void SignalsModel::rewire(Bits outputs) {
    for (uint32_t pin = 0; pin < pin_count; pin++) {
        if (contains(outputs, pin)) {
            neighbors_[pin] = outputs;
            traffic_.erase(pin);
        }
        if (contains(outputs, pin) && strips_.contains(pin)) {
            strips_[pin].is_stale = true;
        }
    }
}

void SignalsModel::describe(JsonText &state) const {
    const heap::OffBoard machine; // a physical board reports none of this
    if (!traffic_.empty()) {
        state.begin("spi");
        for (const auto &[pin, seen] : traffic_) {
            state.begin(decimal(pin));
            put_number(state, "hz", seen.hz);
            put_number(state, "mode", seen.mode);
            put_number(state, "bytes", seen.count);
            put_number(state, "crc32", seen.checksum);
            state.put("sent", hex(as_bytes(seen.sent)));
            state.json.end_object();
        }
        state.json.end_object();
    }
    if (strips_.empty()) {
        return;
    }
    state.begin("strips");
    for (const auto &[pin, strip] : strips_) {
        const uint32_t size = (strip.flags & abi::K32_STRIP_RGBW) != 0 ? 4 : 3;
        std::string colors = strip.data;
        for (size_t i = 0; i < colors.size() && (strip.flags & abi::K32_STRIP_RED_FIRST) == 0; i += size) {
            std::swap(colors[i], colors[i + 1]);
        }
        state.begin(decimal(pin));
        put_number(state, "pixelBytes", size);
        state.put("colors", hex(as_bytes(colors)));
        state.json.end_object();
    }
    state.json.end_object();
}

// --- inputs

Error SignalsModel::input(std::string_view kind, uint32_t pin, std::string_view body) {
    std::string rule;
    if (kind == "spi-peers" && !put_part(pin, body)) {
        rule = "lines of REQUEST:REPLY in lower-case hex";
    } else if (kind == "signals" && !put_signal(pin, stripped(body))) {
        rule = words(text::hardware::signal_rule, train_pulses);
    } else if (kind == "encoders" && !put_encoder(pin, stripped(body))) {
        rule = words(text::hardware::encoder_rule, train_pulses);
    }
    const std::string path = std::string(kind) + "/" + decimal(pin);
    return rule.empty() ? Error() : Error::of(ErrorKind::argument, text::hardware::bad_input, path, rule);
}

bool SignalsModel::put_part(uint32_t pin, std::string_view body) {
    const std::optional<Peer> script = Peer::parse(body);
    if (script && script->is_empty()) {
        parts_.erase(pin);
    } else if (script) {
        parts_[pin] = {*script, 0, {}};
    }
    return script.has_value();
}

// "LEVEL REPEAT TRIGGER DURATION..."
bool SignalsModel::put_signal(uint32_t pin, std::string_view body) {
    const std::string_view level = consume_until(body, ' ');
    const int32_t repeat = next_decimal(body);
    const bool is_triggered = !consume(body, "- ");
    Wires::Train train{level == "high"};
    train.trigger = is_triggered ? next_decimal(body) : -1;
    if (!WordList("low high").has(level) || repeat < 0 || body.empty() ||
        (is_triggered && !has_pin(train.trigger))) {
        return false;
    }
    while (!body.empty() || (repeat <= 1 && train.offsets_us.size() % 2 != 0)) {
        const int32_t duration_us = body.empty() ? 1 : next_decimal(body);
        if (duration_us <= 0) {
            return false;
        }
        train.offsets_us.push_back(train.period_us);
        train.period_us += uint64_t(duration_us);
    }
    train.count = uint64_t(repeat) * train.offsets_us.size() / 2;
    if (train.offsets_us.size() % 2 != 0 || train.count > train_pulses) {
        return false;
    }
    train.edges = is_triggered ? 2 * train.count : 0;
    // A part with one pin for both trigger and echo drives it only during its reply.
    wires_.drive(pin, train.trigger == int32_t(pin) ? std::nullopt : std::optional(!train.level),
                 Wires::Train());
    train.start_us = wires_.advance() + signal_delay_us;
    wires_.pins[pin].train = std::move(train);
    return true;
}

// "PIN CYCLES PERIOD"
bool SignalsModel::put_encoder(uint32_t pin, std::string_view body) {
    const int32_t other = next_decimal(body);
    const bool is_reverse = consume(body, "-");
    const auto cycles = uint32_t(next_decimal(body));
    const int32_t period_us = next_decimal(body);
    if (!has_pin(other) || other == int32_t(pin) || cycles > train_pulses || period_us < 4 || !body.empty()) {
        return false;
    }
    const uint32_t leader = is_reverse ? uint32_t(other) : pin, follower = is_reverse ? pin : uint32_t(other);
    wires_.drive(pin, true, Wires::Train());
    wires_.drive(uint32_t(other), true, Wires::Train());
    Wires::Train train{false, cycles, uint64_t(period_us / 2), uint64_t(period_us)};
    train.start_us = wires_.advance() + signal_delay_us;
    wires_.pins[leader].train = train;
    train.start_us += train.period_us / 4;
    wires_.pins[follower].train = train;
    return true;
}

// --- SPI

// The reply to the longest request so far follows that request. Other bytes read as 0xff.
uint8_t SignalsModel::Part::exchange(uint8_t byte) {
    uint8_t found = 0xFF;
    size_t shortest = 0;
    bool matters = false;
    for (const auto &[request, reply] : script.replies()) {
        const bool is_within = heard.size() < request.size() + reply.size();
        if (request.size() >= shortest && heard.starts_with(request)) {
            found = is_within ? uint8_t(reply[heard.size() - request.size()]) : 0xFF;
            shortest = request.size() + 1;
        }
        matters = matters || is_within;
    }
    if (matters) {
        heard.push_back(char(byte));
    }
    return found;
}

uint32_t SignalsModel::begin(const SpiBus &bus) {
    const Wires::Pin &clock = wires_.pins.at(uint8_t(bus.sck));
    if (clock.mode != PinMode::output || clock.latch != ((bus.mode & abi::K32_SPI_CPOL) != 0)) {
        wires_.warn("SPI: the clock was not at its idle level");
    }
    wires_.attach(bus.sck, "SPI");
    for (Bits rest = selected(bus); rest != 0; rest &= rest - 1) {
        if (is_forwarded(Forwarding::Bus::spi, uint32_t(std::countr_zero(rest)))) {
            return UINT32_MAX; // at a low rate, short turns would split the chunks that the part sees
        }
    }
    return bus.hz;
}

Bits SignalsModel::selected(const SpiBus &bus) const {
    Bits found = 0;
    for (Bits rest = neighbors_[uint8_t(bus.sck)]; rest != 0; rest &= rest - 1) {
        const auto pin = uint32_t(std::countr_zero(rest));
        found |= wires_.pins[pin].mode == PinMode::output && !wires_.pins[pin].latch ? bit(pin) : 0;
    }
    return found;
}

void SignalsModel::forward(uint32_t chip_select, Bytes sent, MutableBytes received) {
    const uint32_t selection = wires_.pins[chip_select].selections;
    const bool is_newly_selected = std::exchange(forwarded_selections_[chip_select], selection) != selection;
    std::vector<uint8_t> reply(sent.size(), 0xFF);
    forwarding->transfer(Forwarding::Bus::spi, chip_select, is_newly_selected ? 1 : 0, sent, reply);
    for (size_t i = 0; i < reply.size(); i++) {
        received[i] &= reply[i];
    }
}

void SignalsModel::exchange(const SpiBus &bus, Chunk &chunk, size_t bytes, bool reads) {
    const heap::OffBoard machine;
    const MutableBytes data(reinterpret_cast<uint8_t *>(chunk.data()), bytes);
    const std::string sent = bus.mosi >= 0 ? std::string(as_text(data)) : std::string(bytes, '\xff');
    Traffic &seen = traffic_[uint8_t(bus.sck)];
    seen.hz = bus.hz;
    seen.mode = bus.mode;
    seen.count += int64_t(bytes);
    seen.checksum = crc32(as_bytes(sent), seen.checksum);
    seen.sent += sent;
    seen.sent.erase(0, seen.sent.size() - std::min<size_t>(seen.sent.size(), uart_buffer_bytes));
    std::ranges::fill(data, reads ? 0xFF : 0);
    for (Bits rest = selected(bus); rest != 0; rest &= rest - 1) {
        const auto pin = uint32_t(std::countr_zero(rest));
        if (is_forwarded(Forwarding::Bus::spi, pin)) {
            forward(pin, as_bytes(sent), data);
            continue;
        }
        if (!parts_.contains(pin)) {
            continue;
        }
        Part &part = parts_.at(pin);
        const Wires::Pin &select = wires_.pins[pin];
        if (std::exchange(part.selection, select.selections) != select.selections) {
            part.heard.clear();
        }
        for (size_t i = 0; i < bytes; i++) {
            data[i] &= part.exchange(uint8_t(sent[i]));
        }
    }
}

void SignalsModel::end(const SpiBus &bus) {
    wires_.attach(bus.sck, nullptr);
}

// --- strips

int32_t SignalsModel::open(uint32_t) {
    DriverMemory memory = driver_memory(4 * buffer_symbols + 1000);
    if (!memory || !pulses_.take_last_channel()) {
        return memory ? abi::K32_ERR_BUSY : abi::K32_ERR_NOMEM;
    }
    transmitter_ = std::move(memory);
    return 0;
}

void SignalsModel::close() {
    if (transmitter_) {
        pulses_.return_last_channel();
        transmitter_.reset();
    }
}

// A WS2812B reads 220 to 380 ns as 0 and 580 to 1,000 ns as 1. A WS2811 at 400 kHz needs 350 to 650 ns and
// 1,050 to 1,350 ns. Both latch after at most 280 us.
std::optional<std::string> SignalsModel::decode(const StripFrame &frame) {
    std::vector<uint32_t> symbols(frame.symbols());
    for (size_t done = 0; done < symbols.size();) {
        done += frame.encode(done, buffer_symbols / 2, &symbols[done]);
    }
    const bool is_slow = (frame.flags & abi::K32_STRIP_SLOW) != 0;
    std::string data(frame.bytes, '\0');
    bool is_valid = true;
    uint64_t total_ns = 0;
    for (size_t i = 0; i < symbols.size(); i++) {
        const uint32_t levels = symbols[i] & 0x80008000,
                       high_ns = (symbols[i] & 0x7FFF) * StripFrame::tick_ns;
        const uint32_t period_ns = high_ns + (symbols[i] >> 16) * StripFrame::tick_ns;
        total_ns += period_ns;
        if (i == 0 || i + 1 == symbols.size()) {
            is_valid = is_valid && levels == 0 && period_ns >= 280000;
            continue;
        }
        const bool is_one = is_slow ? high_ns >= 1050 && high_ns <= 1350 : high_ns >= 580 && high_ns <= 1000;
        const bool is_zero = high_ns >= 350 && high_ns <= 380;
        is_valid =
            is_valid && levels == 0x8000 && (is_one || is_zero) && period_ns == (is_slow ? 2500 : 1250);
        data[(i - 1) / 8] = char(2 * data[(i - 1) / 8] + int(is_one));
    }
    blocked_us_ += total_ns / 1000;
    return is_valid ? std::optional(data) : std::nullopt;
}

// A strip has as many pixels as the longest frame of its pod. Those beyond a frame keep their colors.
int32_t SignalsModel::send(uint32_t pin, const StripFrame &frame) {
    const heap::OffBoard machine;
    std::optional<std::string> data = decode(frame);
    if (!data || !transmitter_ || wires_.pins.at(pin).latch) {
        wires_.warn("strip: the transmitter is closed, the line is high, or the timing is out of range");
        return abi::K32_ERR_IO;
    }
    Strip &strip = strips_[pin];
    if (frame.data == nullptr && !strip.data.empty()) {
        data->resize(std::min(data->size(), strip.data.size()));
    } else if (frame.flags != strip.flags || strip.is_stale) {
        strip = {{}, frame.flags};
    }
    strip.data.replace(0, data->size(), *data);
    return 0;
}

} // namespace kube32::hardware::models
