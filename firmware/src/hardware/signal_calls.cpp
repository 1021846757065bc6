// The calls for SPI and strips. hardware/_signal_calls.py gives the same results.
#include "kube32/hardware/signal_calls.hpp"

#include "drivers.hpp"

#include <algorithm>
#include <cstring>

namespace kube32::hardware {

namespace {

struct SpiTransfer {
    SpiBus bus;
    Bytes out;
    MutableBytes in;
    uint8_t fill;
    size_t done = 0;

    size_t size() const { return std::max(out.size(), in.size()); }
    // How many of the next `bytes` lie within a buffer of this length.
    size_t within(size_t length, size_t bytes) const {
        return std::min(bytes, length - std::min(length, done));
    }

    // Moves the bytes of about a millisecond between the pod's memory and the FIFO.
    [[gnu::noinline]] void take_turn(SpiPort &port) {
        const size_t end = std::min<size_t>(size(), done + port.begin(bus) / 8000 + 1);
        SpiPort::Chunk chunk;
        while (done < end) {
            const size_t bytes = std::min(end - done, sizeof chunk);
            const size_t given = within(out.size(), bytes), wanted = within(in.size(), bytes);
            if (given < sizeof chunk) {
                std::memset(chunk.data(), fill, sizeof chunk);
            }
            if (given != 0) {
                std::memcpy(chunk.data(), &out[done], given);
            }
            port.exchange(bus, chunk, bytes, wanted != 0 && bus.miso >= 0);
            if (wanted != 0 && bus.miso >= 0) {
                std::memcpy(&in[done], chunk.data(), wanted);
            } else if (wanted != 0) {
                std::memset(&in[done], 0xFF, wanted);
            }
            done += bytes;
        }
        port.end(bus);
    }
};

async::Task<int32_t> run_spi(Drivers &drivers, SpiTransfer transfer) {
    while (transfer.done < transfer.size()) {
        transfer.take_turn(*drivers.seam.spi);
        co_await drivers.loop.fair_turn();
    }
    drivers.note_change();
    co_return int32_t(transfer.size());
}

} // namespace

bool SignalCalls::handles(wasm::AbiFunctionId function) {
    using enum wasm::AbiFunctionId;
    return function == k32_spi_open || function == k32_spi_transfer || function == k32_strip_write ||
           function == k32_edges_watch || function == k32_edges_read;
}

std::optional<int32_t> SignalCalls::call(const wasm::DeviceCall &call, async::Task<int32_t> &rest) {
    switch (call.function) {
    case wasm::AbiFunctionId::k32_spi_open:
        return open_spi(call.arguments);
    case wasm::AbiFunctionId::k32_spi_transfer:
        return transfer_spi(call, rest);
    case wasm::AbiFunctionId::k32_strip_write:
        return write_strip(call, rest);
    case wasm::AbiFunctionId::k32_edges_watch:
        return watch_edges(call.arguments[0], call.arguments[1], call.arguments[2]);
    default:
        return read_edges(call, rest);
    }
}

void SignalCalls::make_idle(const SpiBus &bus) {
    const auto sck = uint8_t(bus.sck), mosi = uint8_t(bus.mosi), miso = uint8_t(bus.miso);
    Gpio &gpio = drivers_.gpio;
    gpio.set_output(sck, (bus.mode & abi::K32_SPI_CPOL) != 0);
    if (bus.mosi >= 0) {
        gpio.set_output(mosi, false);
    }
    if (bus.miso >= 0 && gpio.is_output(miso)) {
        gpio.set_mode(miso, PinMode::input);
    }
    outputs_ |= bit(sck) | bit(mosi);
}

int32_t SignalCalls::open_spi(const uint32_t *a) {
    constexpr uint32_t no_pin = UINT32_MAX,
                       modes = abi::K32_SPI_CPHA | abi::K32_SPI_CPOL | abi::K32_SPI_LSB_FIRST;
    const uint32_t sck = a[0], mosi = a[1], miso = a[2], hz = a[3], mode = a[4];
    if (!contains(held_.outputs, sck) || (mosi != no_pin && !contains(held_.outputs, mosi)) ||
        (miso != no_pin && !contains(held_.outputs | held_.inputs, miso))) {
        return abi::K32_ERR_PERM;
    }
    if (sck == mosi || sck == miso || (mosi == miso && mosi != no_pin) || hz < spi_min_hz || mode > modes) {
        return abi::K32_ERR_INVAL;
    }
    const auto found = std::ranges::find(buses_, int8_t(sck), &SpiBus::sck);
    SpiBus &bus = found != buses_.end() ? *found : buses_.emplace_back();
    bus = {int8_t(sck), int8_t(mosi), int8_t(miso), uint8_t(mode), std::min(hz, spi_max_hz)};
    make_idle(bus);
    drivers_.note_change();
    return 0;
}

std::optional<int32_t> SignalCalls::transfer_spi(const wasm::DeviceCall &call, async::Task<int32_t> &rest) {
    const uint32_t *a = call.arguments;
    if (!contains(held_.outputs, a[0])) {
        return abi::K32_ERR_PERM;
    }
    if (!call.memory.holds(a[1], a[2]) || !call.memory.holds(a[3], a[4])) {
        return abi::K32_ERR_FAULT;
    }
    const auto bus = std::ranges::find(buses_, int8_t(a[0]), &SpiBus::sck);
    if (bus == buses_.end()) {
        return abi::K32_ERR_BADF;
    }
    make_idle(*bus);
    uint8_t *memory = call.memory.bytes;
    rest = run_spi(drivers_, {*bus, {memory + a[1], a[2]}, {memory + a[3], a[4]}, uint8_t(a[5])});
    return std::nullopt;
}

std::optional<int32_t> SignalCalls::write_strip(const wasm::DeviceCall &call, async::Task<int32_t> &rest) {
    constexpr uint32_t all_flags = abi::K32_STRIP_SLOW | abi::K32_STRIP_RGBW | abi::K32_STRIP_RED_FIRST;
    const uint32_t *a = call.arguments;
    const uint32_t pin = a[0], bytes = a[2], flags = a[3];
    if (!contains(held_.outputs, pin)) {
        return abi::K32_ERR_PERM;
    }
    if (!call.memory.holds(a[1], bytes)) {
        return abi::K32_ERR_FAULT;
    }
    const uint32_t pixel_bytes = (flags & abi::K32_STRIP_RGBW) != 0 ? 4 : 3;
    if (flags > all_flags || bytes - 1 >= uint32_t(abi::K32_STRIP_MAX_BYTES) || bytes % pixel_bytes != 0) {
        return abi::K32_ERR_INVAL;
    }
    outputs_ |= bit(pin);
    rest = drivers_.start_strips().write(pin, {call.memory.bytes + a[1], bytes, flags});
    return std::nullopt;
}

} // namespace kube32::hardware
