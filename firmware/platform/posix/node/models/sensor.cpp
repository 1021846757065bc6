// What the sensors share, the AHT20 and the BH1750.
#include "sensor.hpp"

#include "kube32/platform/files.hpp"

#include <algorithm>
#include <cmath>

namespace kube32::hardware::models {

namespace {

double clock_ms() {
    return double(platform::monotonic_ns()) / 1e6;
}

class Aht20 final : public I2cSensor {
  public:
    Aht20() : I2cSensor(100) {}

  private:
    static constexpr uint8_t calibrated = 0x08, reloaded = 0x10, busy = 0x80;
    static constexpr uint32_t full = 1 << 20;

    int32_t write(Bytes out) override {
        finish();
        const auto is = [out](std::initializer_list<uint8_t> bytes) {
            return std::ranges::equal(out, bytes);
        };
        const auto is_register = [out](uint8_t flags) {
            return out.size() == 3 &&
                   (out[0] == (flags | 0x1B) || out[0] == (flags | 0x1C) || out[0] == (flags | 0x1E));
        };
        if (is({0xAC, 0x33, 0x00})) {
            status_ |= busy;
            done_ms_ = now_ms_ + 80;
        } else if (is({0xBE, 0x08, 0x00})) {
            status_ |= calibrated;
        } else if (is({0xBA})) {
            data_ = status_ = 0;
            deaf_until_ms_ = now_ms_ + 20;
        } else if (is_register(0xB0)) {
            status_ |= reloaded;
        } else if (!is({0x71}) && !is_register(0)) {
            return abi::K32_ERR_IO;
        }
        return 0;
    }

    int32_t read(MutableBytes in) override {
        finish();
        std::array<uint8_t, 7> reply{status_};
        for (size_t i = 1; i < 6; i++) {
            reply[i] = uint8_t(data_ >> 8 * (5 - i));
        }
        reply[6] = crc8(Bytes(reply).first(6));
        send(reply, in);
        return 0;
    }

    void finish() {
        if ((status_ & busy) != 0 && now_ms_ >= done_ms_) {
            status_ ^= busy;
            const uint64_t humidity = counts(value("humidity_pct") * full / 100, full - 1);
            const uint64_t temperature = counts((value("temperature_c") + 50) * full / 200, full - 1);
            data_ = (status_ & calibrated) != 0 ? humidity << 20 | temperature : 0;
        }
    }

    uint8_t status_ = 0;
    uint64_t data_ = 0;
    double done_ms_ = 0;
};

class Bh1750 final : public I2cSensor {
  public:
    Bh1750() : I2cSensor(0) {}

  private:
    static constexpr uint8_t power_down = 0x00, power_on = 0x01, clear = 0x07, continuous = 0x10, once = 0x20;
    static constexpr uint8_t double_resolution = 1, low_resolution = 3;
    static constexpr uint32_t default_time = 69;

    static bool is_mode(uint8_t code) {
        return ((code & 0xFC) == continuous || (code & 0xFC) == once) && (code & 3) != 2;
    }

    int32_t write(Bytes out) override {
        finish();
        const uint8_t code = out[0];
        if (out.size() > 1) {
            return abi::K32_ERR_IO;
        }
        if (code == power_down || code == power_on || is_mode(code)) {
            mode_ = code;
            done_ms_ = now_ms_ + ((code & 3) == low_resolution ? 24.0 : 180.0) * time_ / default_time;
        } else if (code == clear) {
            data_ = mode_ == power_down ? data_ : 0;
        } else if ((code & 0xF8) == 0x40) {
            time_ = (code & 7U) << 5 | (time_ & 31);
        } else if ((code & 0xE0) == 0x60) {
            time_ = (time_ & 0xE0) | (code & 31U);
        } else {
            return abi::K32_ERR_IO;
        }
        return 0;
    }

    int32_t read(MutableBytes in) override {
        finish();
        send(std::array{uint8_t(data_ >> 8), uint8_t(data_)}, in);
        return 0;
    }

    void finish() {
        if (is_mode(mode_) && now_ms_ >= done_ms_) {
            const double gain = (mode_ & 3) == double_resolution ? 2.4 : 1.2;
            data_ = counts(value("illuminance_lx") * gain * time_ / default_time, 0xFFFF);
            mode_ = (mode_ & once) != 0 ? power_down : mode_;
        }
    }

    uint8_t mode_ = power_down;
    uint32_t time_ = default_time, data_ = 0;
    double done_ms_ = 0;
};

} // namespace

uint32_t counts(double value, uint32_t most) {
    return uint32_t(std::clamp(std::floor(value + 0.5), 0.0, double(most)));
}

uint8_t crc8(Bytes data) {
    uint8_t crc = 0xFF;
    for (const uint8_t byte : data) {
        crc ^= byte;
        for (int i = 0; i < 8; i++) {
            crc = uint8_t(crc << 1 ^ ((crc & 0x80) != 0 ? 0x31 : 0));
        }
    }
    return crc;
}

Sensor::Sensor(double startup_ms) : now_ms_(clock_ms()), deaf_until_ms_(now_ms_ + startup_ms) {}

bool Sensor::begin_access(const PartValues &values) {
    values_ = &values;
    now_ms_ = clock_ms();
    return now_ms_ >= deaf_until_ms_;
}

double Sensor::value(std::string_view name) const {
    const auto found = values_->find(name);
    return found == values_->end() ? 0 : found->second.value;
}

void Sensor::corrupt(MutableBytes reply) const {
    if (value("corrupt") != 0 && reply.size() > 1) {
        reply[1] ^= 1;
    }
}

int32_t I2cSensor::transfer(const PartValues &values, Bytes out, MutableBytes in) {
    if (!begin_access(values)) {
        return abi::K32_ERR_NODEV;
    }
    const int32_t error = out.empty() ? 0 : write(out);
    if (error != 0 || in.empty()) {
        return error;
    }
    return now_ms_ < deaf_until_ms_ ? int32_t(abi::K32_ERR_NODEV) : read(in);
}

void I2cSensor::send(Bytes reply, MutableBytes in) const {
    std::ranges::fill(in, 0xFF);
    std::copy_n(reply.begin(), std::min(reply.size(), in.size()), in.begin());
    corrupt(in);
}

std::shared_ptr<I2cSensor> make_i2c_sensor(std::string_view model, const Registers &registers) {
    if (model == "aht20") {
        return std::make_shared<Aht20>();
    }
    if (model == "bh1750") {
        return std::make_shared<Bh1750>();
    }
    if (model == "ssd1306" || model == "sh1106") {
        return make_oled(model);
    }
    return model == "bme280" || model == "bmp280" ? make_bmx280(registers) : make_sensirion(model);
}

} // namespace kube32::hardware::models
