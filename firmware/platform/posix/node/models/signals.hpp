// Models of SPI parts, LED strips and sources of timed edges. As in hardware/signals.py.
#pragma once

#include "outputs.hpp"

#include "kube32/hardware/signal_seam.hpp"

namespace kube32::hardware::models {

class SignalsModel final : public SpiPort, public StripOut {
  public:
    // A strip's frame adds its duration to `blocked_us`.
    SignalsModel(Wires &wires, PulsesModel &pulses, uint64_t &blocked_us)
        : wires_(wires), pulses_(pulses), blocked_us_(blocked_us) {}
    void describe(JsonText &state) const;
    // A pod has claimed these outputs, so something else may be wired to them now.
    void rewire(Bits outputs);
    // PUT hardware/KIND/PIN, for the kinds `spi-peers`, `signals` and `encoders`.
    Error input(std::string_view kind, uint32_t pin, std::string_view body);

    uint32_t begin(const SpiBus &bus) override;
    void exchange(const SpiBus &bus, Chunk &chunk, size_t bytes, bool reads) override;
    void end(const SpiBus &bus) override;

    int32_t open(uint32_t pin) override;
    void close() override;
    int32_t send(uint32_t pin, const StripFrame &frame) override;

  private:
    struct Part {
        Peer script;
        uint32_t selection = 0; // of its chip select, when `heard` began
        std::string heard;
        uint8_t exchange(uint8_t byte);
    };
    struct Traffic {
        uint32_t hz = 0, mode = 0, checksum = 0;
        int64_t count = 0;
        std::string sent;
    };
    struct Strip {
        std::string data;
        uint32_t flags = 0;
        bool is_stale = false; // it has the length that an earlier pod gave it
    };
    // The chip selects that are low, among the outputs of the pod that has this bus.
    Bits selected(const SpiBus &bus) const;
    void forward(uint32_t chip_select, Bytes sent, MutableBytes received);
    bool put_part(uint32_t pin, std::string_view body);
    bool put_signal(uint32_t pin, std::string_view body);
    bool put_encoder(uint32_t pin, std::string_view body);
    bool has_pin(int32_t pin) const {
        return contains(wires_.layout.free | wires_.layout.input, uint32_t(pin));
    }
    std::optional<std::string> decode(const StripFrame &frame);

    Wires &wires_;
    PulsesModel &pulses_;
    uint64_t &blocked_us_;
    std::array<Bits, pin_count> neighbors_{}; // the outputs of each pin's pod
    std::map<uint32_t, Part> parts_;          // by chip select
    std::map<uint32_t, Traffic> traffic_;     // by clock pin
    std::map<uint32_t, Strip> strips_;
    std::array<uint32_t, pin_count> forwarded_selections_{}; // of each chip select, at its last transfer
    DriverMemory transmitter_ = driver_memory();
};

} // namespace kube32::hardware::models
