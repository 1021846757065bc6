// Strict models of sensors. As in host/kube32/hardware/sensors, which describes their behavior.
#pragma once

#include "kube32/base/bytes.hpp"
#include "kube32/hardware/seam.hpp"
#include "kube32/json/text.hpp"

#include <map>
#include <memory>
#include <string>
#include <vector>

namespace kube32::hardware::models {

// What the user sets. A table of registers stores it in `bytes` registers from `first`.
struct PartValue {
    int64_t first, bytes;
    double scale, offset, least, most, value;
};
using PartValues = std::map<std::string, PartValue, std::less<>>;
using Registers = std::array<uint8_t, 256>;

// An instance lives from power-on until the part is unplugged.
class Sensor {
  public:
    explicit Sensor(double startup_ms);
    virtual ~Sensor() = default;
    // Whether the part responds. `values` must outlive the access.
    bool begin_access(const PartValues &values);

  protected:
    double value(std::string_view name) const;
    // With the value `corrupt`, one bit of the second byte is wrong.
    void corrupt(MutableBytes reply) const;

    double now_ms_; // at the start of the current access
    double deaf_until_ms_;

  private:
    const PartValues *values_ = nullptr;
};

// It does not acknowledge its address while it starts or is busy.
class I2cSensor : public Sensor {
  public:
    using Sensor::Sensor;
    int32_t transfer(const PartValues &values, Bytes out, MutableBytes in);
    // Adds what the part shows to the board's state.
    virtual void describe(const PartValues &, bool /*is_powered*/, JsonText &) const {}

  protected:
    // Copies as much of a reply as is read.
    void send(Bytes reply, MutableBytes in) const;

  private:
    virtual int32_t write(Bytes out) = 0;
    virtual int32_t read(MutableBytes in) = 0;
};

// A part on a pin. Call `begin_access` first.
class WireSensor : public Sensor {
  public:
    using Sensor::Sensor;
    // The durations after a low pulse, from the release of the line to its last rising edge.
    virtual std::vector<uint16_t> respond(uint32_t start_us) = 0;
    // The line's level in a 1-Wire time slot in which the node writes this bit.
    virtual bool slot(bool bit) { return bit; }
    // The level that it drives after this many clock pulses of one k32_shift_in.
    virtual std::optional<bool> clocked_level(uint32_t /*pulses*/) { return std::nullopt; }
};

// The nearest reading of a converter that saturates.
uint32_t counts(double value, uint32_t most);
// The CRC of Sensirion and Aosong.
uint8_t crc8(Bytes data);

// Null for other models.
std::shared_ptr<I2cSensor> make_i2c_sensor(std::string_view model, const Registers &registers);
std::shared_ptr<WireSensor> make_wire_sensor(std::string_view model, uint8_t serial);
std::shared_ptr<I2cSensor> make_sensirion(std::string_view model);
std::shared_ptr<I2cSensor> make_oled(std::string_view model);
std::shared_ptr<I2cSensor> make_bmx280(const Registers &registers);

} // namespace kube32::hardware::models
