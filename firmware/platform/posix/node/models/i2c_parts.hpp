// The simulated parts on I2C bus 0 and on single pins: tables of registers, and the built-in chips. As in
// hardware/parts.py.
#pragma once

#include "mfrc522.hpp"
#include "peers.hpp"
#include "sensor.hpp"
#include "wires.hpp"

#include <map>

namespace kube32::hardware::models {

class Parts {
  public:
    explicit Parts(Bits free_pins) : free_pins_(free_pins) {}
    // A definition (model/hardware/parts.py) adds or replaces a part; other objects set its state and
    // values.
    Error put(std::string_view name, std::string_view json);
    Error remove(std::string_view name);
    // The argument of --sim-i2c.
    Error add_listed(std::string_view option);
    int32_t transfer(uint8_t address, Bytes out, MutableBytes in);
    // Begins an access to the parts on a pin, and returns those that respond.
    std::vector<WireSensor *> access_pin(uint32_t pin);
    bool holds_low(uint32_t pin) const;
    void describe(JsonText &state) const;

    // What kube32.io/i2c-scan defaults to. It is safe to scan a bus whose parts were listed.
    std::string default_scan;
    Peers peers; // one hides the part at its address

  private:
    using Value = PartValue;
    struct Part {
        std::string model, state = "ok";
        int64_t address = -1, channel = -1, pin = -1;
        std::array<uint8_t, 256> registers{};
        uint8_t pointer = 0; // a multiplexer's: its selected channels
        PartValues values;
        int64_t tare = 0; // a scale's
        Mfrc522 reader;
        std::shared_ptr<I2cSensor> sensor; // if set, it handles the transfers
        std::shared_ptr<WireSensor> wire_sensor;

        void power_on();
        void store_values();
        void write(Bytes out);
        void read(MutableBytes in);
        void write_bme688(uint8_t target, uint8_t value);
        int64_t scale_load() const;
        void write_scale(size_t target, uint8_t value);
        std::array<uint8_t, 256> scale_registers() const;
    };
    // `place` is an address, or a pin for a part that has one.
    Error define(std::string_view name, JsonView definition, int64_t place, int64_t channel);
    static Error change(Part &part, JsonView changes);

    const Bits free_pins_;
    std::map<std::string, Part, std::less<>> parts_;
};

} // namespace kube32::hardware::models
