// Models of what listens to RMT, I2S and the UARTs.
#pragma once

#include "peers.hpp"
#include "wires.hpp"

#include <map>
#include <utility>
#include <vector>

namespace kube32::hardware::models {

// A WS2812 or a plain LED on the LED's pin, and an infrared receiver facing every other.
class PulsesModel final : public Pulses {
  public:
    explicit PulsesModel(Wires &wires) : wires_(wires) {}
    uint32_t led_color() const;
    void describe(JsonText &state) const;
    // For 1-Wire and start pulses. False if all channels are in use.
    bool borrow_channel();
    void return_channel() { taken_ &= ~std::exchange(lent_, 0); }
    // For strips: only the last channel has DMA.
    bool take_last_channel() { return (std::exchange(taken_, taken_ | last_channel) & last_channel) == 0; }
    void return_last_channel() { taken_ &= ~last_channel; }

    int32_t open(const InfraredSettings &settings, uint32_t ticks_per_second) override;
    void close(uint32_t pin) override;
    int32_t send(uint32_t pin, std::span<const uint16_t> pulses) override;
    bool is_sending(uint32_t pin) override;

  private:
    struct Channel {
        InfraredSettings settings;
        uint64_t tick_ns, done_ns;
        DriverMemory memory;
        uint32_t unit;
    };
    static constexpr uint32_t last_channel = 8;
    // The first free channel as a bit, or 0.
    uint32_t take_channel();
    void decode_led(const Channel &channel, std::span<const uint16_t> pulses);

    Wires &wires_;
    std::map<uint32_t, Channel> channels_;
    uint32_t taken_ = 0, lent_ = 0;
    uint32_t color_ = 0;
    InfraredSettings sender_{};
    std::vector<uint64_t> frame_us_;
};

// An NS4168, or an ES8311, which is silent until its registers are set.
class AudioModel final : public SampleOut {
  public:
    explicit AudioModel(Wires &wires) : wires_(wires) {}
    void describe(JsonText &state) const;
    void write_codec(Bytes out);

    int32_t open(const Layout::Speaker &wiring, uint32_t rate) override;
    void close() override;
    int32_t write(std::span<const int16_t> samples) override;

  private:
    bool is_audible() const;
    void route(const char *peripheral);

    Wires &wires_;
    DriverMemory memory_ = driver_memory();
    uint64_t sample_ns_ = 0, drained_ns_ = 0;
    // Reset values: in reset, analog section and DAC powered down, output driver off, -95.5 dB.
    std::map<uint8_t, uint8_t> codec_{{0x00, 0x1F}, {0x01, 0},    {0x02, 0}, {0x0D, 0xFC},
                                      {0x12, 0x02}, {0x13, 0x40}, {0x32, 0}};
    uint32_t heard_ = 0, checksum_ = 0;
};

// A terminal on each UART.
class SerialModel final : public Serial {
  public:
    explicit SerialModel(Wires &wires);
    ~SerialModel();
    void describe(JsonText &state) const;
    // False if the port is not open.
    bool receive(uint32_t port, std::string_view data);

    int32_t open(uint32_t port, const BusSettings &settings) override;
    void close(uint32_t port) override;
    int32_t write(uint32_t port, Bytes data) override;
    bool is_sending(uint32_t port) override;
    int32_t read(uint32_t port, MutableBytes into) override;
    int32_t waiting(uint32_t port) override;
    bool has_overflowed(uint32_t port, uint32_t) override {
        return std::exchange(ports_.at(port).has_dropped, false);
    }

    Peers peers;

  private:
    void route(const BusSettings &settings, const char *peripheral);

    struct Port {
        BusSettings settings;
        DriverMemory memory;
        uint64_t drained_ns = 0;
        std::string sent{}, received{};
        bool has_dropped = false;
        size_t unsent = 0; // the bytes of the present write that the FIFO has not taken yet
    };
    Wires &wires_;
    std::map<uint32_t, Port> ports_;
};

} // namespace kube32::hardware::models
